#!/usr/bin/env bash
# Runs a script of this folder with podman, in a sandbox, and shows the containers' logs where it fails.
#
#   sandbox.sh in-sandbox.sh FOLDER SCRIPT     the folder is that of images
set -euo pipefail
shopt -s inherit_errexit
"${0%/*}/set-up-podman.sh" "$1"
show_containers() {
  podman ps --all
  for name in $(podman ps --all --format '{{.Names}}'); do
    echo "-- $name"
    podman logs --tail=15 "$name"
  done
}
trap '[ $? = 0 ] || show_containers >&2' EXIT

# Tries a command until it works. Its output is in /run/last.
within() {
  local end=$((SECONDS + 300))
  until "$@" >/run/last 2>&1; do
    [ $SECONDS -lt $end ] || { echo "not within 300 s: $*: $(cat /run/last)" >&2; return 1; }
    sleep 1
  done
}
source "${0%/*}/$2"
