#!/usr/bin/env bash
# Prints the directory with the disk and kernel of a Debian 13 workstation. The first call
# creates them in the user's cache directory, which needs root and a Debian mirror.
set -euo pipefail

system=systemd,systemd-sysv,libpam-systemd,dbus,udev,linux-image-cloud-amd64,apparmor,openssh-server,curl,procps,kmod
node=containerd,runc,iproute2,iptables,nftables
owner=podman,netavark,etcd-server,gcc,make

cache=${XDG_CACHE_HOME:-$HOME/.cache}/5spot
dir=$cache/workstation-$(sha256sum <"$0" | cut -c1-8)
root=$dir.new/root

create() {
  rm -rf --one-file-system "$dir.new"
  mkdir -p "$root/etc/systemd/system-generators"
  # The kernel has the drivers for NVMe and ext4, so it needs no initrd.
  INITRD=No unshare --mount debootstrap --variant=minbase --include="$system,$node,$owner" trixie "$root"
  systemctl --root="$root" disable etcd containerd
  # Nothing may change files by itself, because tests compare them.
  systemctl --root="$root" mask timers.target getty.target ssh.service e2scrub_reap.service \
    podman{,-auto-update,-restart,-clean-transient}.service netavark-{dhcp-proxy,firewalld-reload}.service
  # Each of these costs an emulated boot or daemon-reload up to some seconds, and has nothing to do.
  systemctl --root="$root" mask systemd-{udevd,udev-trigger,udev-load-credentials,random-seed,binfmt,pstore}.service \
    systemd-tmpfiles-setup-dev{,-early}.service modprobe@.service sys-kernel-{config,debug,tracing}.mount dev-hugepages.mount \
    systemd-udevd-{control,kernel}.socket user@.service
  for generator in "$root"/usr/lib/systemd/system-generators/*; do
    ln -s /dev/null "$root/etc/systemd/system-generators/${generator##*/}"
  done
  # Compiling the profiles of programs that are not installed takes a third of an emulated boot.
  find "$root/etc/apparmor.d" -maxdepth 1 -type f ! -name runc ! -name podman -delete
  rm -rf "$root"/var/cache/apt/archives/*.deb "$root"/usr/share/{doc,locale,man}
  touch "$root"/{etc,var}/.updated
  cp "$root"/boot/vmlinuz-* "$dir.new/kernel"
  mke2fs -q -t ext4 -E lazy_itable_init=0 -d "$root" "$dir.new/disk" 8G
  rm -rf --one-file-system "$root"
  mv "$dir.new" "$dir"
}

mkdir -p "$cache"
exec 9>"$cache/workstation.lock"
flock 9
[ -d "$dir" ] || create >&2
echo "$dir"
