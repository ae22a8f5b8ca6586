#!/usr/bin/env bash
# Prints the directory with the disk, kernel and initrd of a Debian 13 workstation. The first call
# creates them in the user's cache directory, which needs root and a Debian mirror.
set -euo pipefail

system=systemd,systemd-sysv,dbus,udev,linux-image-cloud-amd64,zstd,apparmor,openssh-server,curl,procps,kmod
node=containerd,runc,iproute2,iptables,nftables
owner=podman,netavark,etcd-server,gcc,make

cache=${XDG_CACHE_HOME:-$HOME/.cache}/5spot
dir=$cache/workstation-$(sha256sum <"$0" | cut -c1-8)
root=$dir.new/root

create() {
  rm -rf --one-file-system "$dir.new"
  mkdir -p "$root/etc/initramfs-tools/conf.d" "$root/usr/share/initramfs-tools/modules.d"
  # An initrd with all drivers takes long to unpack under emulation.
  echo MODULES=list >"$root/etc/initramfs-tools/conf.d/small"
  printf '%s\n' virtio_pci virtio_blk ext4 >"$root/usr/share/initramfs-tools/modules.d/small"
  unshare --mount debootstrap --variant=minbase --include="$system,$node,$owner" trixie "$root"
  systemctl --root="$root" disable etcd containerd
  # Nothing may change files by itself, because tests compare them.
  systemctl --root="$root" mask timers.target getty.target ssh.service e2scrub_reap.service \
    podman{,-auto-update,-restart,-clean-transient}.service netavark-{dhcp-proxy,firewalld-reload}.service
  # Compiling the profiles of programs that are not installed takes a third of an emulated boot.
  find "$root/etc/apparmor.d" -maxdepth 1 -type f ! -name runc ! -name podman -delete
  rm -rf "$root"/var/cache/apt/archives/*.deb "$root"/usr/share/{doc,locale,man}
  touch "$root"/{etc,var}/.updated
  cp "$root"/boot/vmlinuz-* "$dir.new/kernel"
  cp "$root"/boot/initrd.img-* "$dir.new/initrd"
  mke2fs -q -t ext4 -E lazy_itable_init=0 -d "$root" "$dir.new/disk" 8G
  rm -rf --one-file-system "$root"
  mv "$dir.new" "$dir"
}

mkdir -p "$cache"
exec 9>"$cache/workstation.lock"
flock 9
[ -d "$dir" ] || create >&2
echo "$dir"
