#!/usr/bin/env bash
# Builds the Dockerfile into an image store in the current directory, without a container registry.
# Run it in a mount namespace, so that no mount outlives it.
#
#   build-image.sh archive DIRECTORY   the final stage, from the release archive in that directory
#   build-image.sh source              all stages, on a base from debootstrap
set -euo pipefail
root=$(realpath "${0%/*}/../..")
image=localhost/coffer:$(jq -r .version "$root/package.json")
export PATH=$PATH:/usr/sbin CONTAINERS_STORAGE_CONF=$PWD/storage.conf
printf '[storage]\ndriver = "overlay"\ngraphroot = "%s"\nrunroot = "%s/run"\n' "$PWD" "$PWD" >storage.conf

container=$(buildah from scratch)
base=$(buildah mount "$container")
if [ "$1" = source ]; then
  debootstrap --variant=minbase trixie "$base"
  rm "$base"/var/cache/apt/archives/*.deb
  # npm's registry may be behind a proxy whose CA only this machine trusts.
  cp /etc/ssl/certs/ca-certificates.crt "$base/etc/host-ca.pem"
  buildah config --env NPM_CONFIG_CAFILE=/etc/host-ca.pem "$container"
else
  # Much faster than debootstrap. Like Debian's slim image, the result has no manuals or translations.
  mmdebstrap --variant=apt --skip=cleanup/apt/lists --dpkgopt=force-unsafe-io \
    --dpkgopt=path-exclude=/usr/share/{doc,info,locale,man}/\* trixie "$base"
fi
buildah commit --quiet --rm "$container" localhost/base

if [ "$1" = source ]; then
  buildah build --isolation=chroot --build-arg=BASE_IMAGE=localhost/base --build-arg=NODE_FROM=npm \
    --build-arg="NPM_CONFIG_REGISTRY=$(npm config get registry)" --tag="$image" "$root"
else
  "$root/node_modules/node/bin/node" "$root/tools/release/image.mjs" "$2"/coffer-*.tar.gz \
    --builder=buildah --base=localhost/base
fi
buildah tag "$image" docker.io/hashicorp/vault:1.15

buildah inspect --type=image "$image" >image.json
container=$(buildah from --pull-never "$image")
cp -a "$(buildah mount "$container")" rootfs
buildah rm "$container"
