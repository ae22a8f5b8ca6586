#!/usr/bin/env bash
# images.sh REPOSITORY K0S-TAG runs on the management host. It makes the images of k0s, k0smotron and
# Cluster API from the programs on its PATH and from its Debian packages, and pushes them.
set -euo pipefail
repository=$1 k0s_tag=$2
mkdir -p /var/lib/images/{base,layer}
cd /var/lib/images

# pack DIRECTORY writes DIRECTORY.tgz without compression, which would only cost time.
pack() { tar --create --dereference --hard-dereference --directory="$1" . | pigz -0 >"$1.tgz"; }

# base pushes a shell, and the tools that kube-proxy, kube-router and the control plane call.
base() {
  local tools=(/bin/{bash,ip,sed} /usr/bin/getent /usr/sbin/{xtables-nft-multi,ipset,conntrack,nft}) libraries name
  mkdir -p base/{bin,etc,run,usr/sbin}
  mkdir -m 1777 base/tmp
  mapfile -t libraries < <(ldd "${tools[@]}" | grep -o '/[^ ]*\.so[^ ]*' | sort -u)
  cp --parents --dereference --recursive "${tools[@]}" "${libraries[@]}" /bin/busybox /etc/{protocols,iproute2} \
    /lib/*/lib{m.so.6,resolv.so.2,pthread.so.0,dl.so.2} /usr/lib/*/xtables base
  for name in $(busybox --list | grep -vx modprobe); do
    [[ -e base/bin/$name ]] || ln -s busybox "base/bin/$name"
  done
  for name in ip{,6}tables{,-save,-restore}; do
    ln -s xtables-nft-multi "base/usr/sbin/$name"
  done
  printf '%s::/:/bin/sh\n' root:x:0:0 etcd:x:100:100 kube-apiserver:x:101:100 kube-scheduler:x:102:100 konnectivity-server:x:103:100 >base/etc/passwd
  tar --create --directory=base . | pigz -0 >base.tgz
  crane append --oci-empty-base --new_layer=base.tgz --new_tag="$repository/base:1"
}

# add PROGRAM[:PATH]... puts programs into the next image.
add() {
  local program path
  for program in "$@"; do
    path=layer/usr/local/bin/$program
    [[ $program != *:* ]] || path=layer${program#*:}
    mkdir -p "${path%/*}"
    ln -s "$(command -v "${program%:*}")" "$path"
  done
}

# script PATH TEXT puts a shell script into the next image.
script() { printf '#!/bin/sh\n%s\n' "$2" | install -D /dev/stdin "layer$1"; }

# push NAME:TAG FLAG... pushes the next image, with these flags of `crane mutate`.
push() {
  pack layer
  crane mutate "$repository/base:1" --append=layer.tgz --tag="$repository/$1" --set-platform="linux/$(dpkg --print-architecture)" \
    --env=PATH=/usr/local/bin:/usr/sbin:/usr/bin:/bin "${@:2}"
  rm -r layer layer.tgz
}

base
script /pause "trap exit TERM INT; sleep 1000d & wait"
push pause:1 --entrypoint=/pause
for plugin in bridge host-local loopback portmap; do add "/usr/lib/cni/$plugin:/opt/cni/bin/$plugin"; done
script /install 'mkdir -p /host/opt/cni/bin && cp -f /opt/cni/bin/* /host/opt/cni/bin'
push cni-node:1 --entrypoint=/install
for program in kube-proxy kube-router; do
  add "$program"
  push "$program:1" --entrypoint="$program"
done
for program in coredns proxy-agent; do
  add "$program"
  push "$program:1" --entrypoint="$program" --user=65532
done
for program in k0smotron capi-core; do
  add "$program:/manager"
  push "$program:1" --entrypoint=/manager --user=65532:65532
done
add etcd etcdctl
push etcd:1
add k0s kube-apiserver kube-controller-manager kube-scheduler konnectivity-server
push "k0s:$k0s_tag" --env=KUBECONFIG=/var/lib/k0s/pki/admin.conf
