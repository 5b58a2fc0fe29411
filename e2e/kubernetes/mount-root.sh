#!/usr/bin/env bash
# Mounts the root file system of a container, in the namespaces of its pod: the image, read-only, and the volumes.
#
#   mount-root.sh IMAGE FOLDER [SOURCE TARGET ro|rw]...     the result is FOLDER/root
set -e
image=$1 folder=$2 root=$2/root
shift 2

# The upper layer only holds mount points.
mount --mkdir -t tmpfs -o mode=755 container "$folder"
mkdir "$folder"/{upper,work,root}
mount -t overlay container -o "lowerdir=$image,upperdir=$folder/upper,workdir=$folder/work" "$root"
mount --mkdir -t proc proc "$root/proc"
mount --mkdir -t sysfs -o ro sysfs "$root/sys"
mount --mkdir -t tmpfs -o mode=755 container "$root/dev"
cp -a /dev/{null,zero,full,random,urandom,fd,stdin,stdout,stderr} "$root/dev"
mkdir -m 1777 "$root/dev/shm"

readonly_mounts=("$root")
while [ $# -gt 0 ]; do
  # Symbolic links such as /var/run must be resolved inside the image.
  target=$root$(chroot "$root" realpath -m "$2")
  if [ -d "$1" ]; then mkdir -p "$target"; elif [ ! -e "$target" ]; then install -D /dev/null "$target"; fi
  mount --bind "$1" "$target"
  if [ "$3" = ro ]; then readonly_mounts+=("$target"); fi
  shift 3
done
for target in "${readonly_mounts[@]}"; do mount -o remount,bind,ro "$target"; done
