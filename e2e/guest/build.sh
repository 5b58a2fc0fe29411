#!/bin/sh
# Builds a Debian guest in the current directory: the files `kernel` and `disk`.
# Run it in a mount namespace, so that no mount outlives it.
set -eu
PATH=$PATH:/usr/sbin
system=systemd-sysv,dbus,kmod,iproute2,libatomic1,passwd,procps,linux-image-cloud-amd64,tiny-initramfs
node=containerd,runc,containernetworking-plugins,nftables,iptables,conntrack
mmdebstrap --quiet --variant=apt --include=$system,$node --dpkgopt=force-unsafe-io \
  --dpkgopt='path-exclude=/usr/share/locale/*' --dpkgopt='path-exclude=/usr/share/man/*' trixie root

# A connection to port 23 is a root shell. Only the network namespace of the test reaches it.
cat >root/etc/systemd/system/shell.socket <<END
[Socket]
ListenStream=23
Accept=yes
ExecStartPre=modprobe --all virtio_pci virtio_net virtio_blk
ExecStartPre=ip address add 192.0.2.2/24 dev eth0
ExecStartPre=ip link set eth0 up
ExecStartPre=mount -o ro /dev/vda /mnt
END
cat >root/etc/systemd/system/shell@.service <<END
[Service]
ExecStart=-/bin/bash
StandardInput=socket
User=root
END
# Emulation on a busy machine is too slow for the default of 90 s.
printf '[Manager]\nDefaultTimeoutStartSec=20min\n' >root/etc/systemd/system.conf
echo guest >root/etc/hostname
echo '127.0.0.1 localhost guest' >root/etc/hosts
: >root/etc/resolv.conf
# The guest starts no more than it needs, since each program takes seconds.
cd root/etc/systemd/system
rm -rf ./*.wants
mkdir sockets.target.wants
ln -s ../shell.socket sockets.target.wants
for unit in getty.target timers.target ldconfig.service systemd-firstboot.service systemd-journal-catalog-update.service \
  systemd-logind.service systemd-sysusers.service; do ln -s /dev/null $unit; done
cd "$OLDPWD"

mv root/boot/vmlinuz-* kernel
mke2fs -q -t ext4 -d root disk 8G >/dev/null
rm -rf root
