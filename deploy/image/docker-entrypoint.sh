#!/bin/sh
# Starts like the hashicorp/vault image, with the same variables, directories and arguments.
set -e
config=/vault/config
keys=/vault/data/init-keys.txt

# Replaces the host of a URL with the address of a network interface.
address_of() {
  found=$(ip -o -4 addr show dev "$1" | sed -n 's/.* inet \([0-9.]*\).*/\1/p' | head -n 1)
  [ -n "$found" ] || { echo "docker-entrypoint.sh: the interface $1 has no IPv4 address" >&2; exit 1; }
  echo "$2" | sed "s#://[^:/]*#://$found#"
}
if [ -n "$VAULT_REDIRECT_INTERFACE" ]; then
  VAULT_API_ADDR=$(address_of "$VAULT_REDIRECT_INTERFACE" "${VAULT_API_ADDR:-${VAULT_REDIRECT_ADDR:-http://0.0.0.0:8200}}")
  export VAULT_API_ADDR
fi
if [ -n "$VAULT_CLUSTER_INTERFACE" ]; then
  VAULT_CLUSTER_ADDR=$(address_of "$VAULT_CLUSTER_INTERFACE" "${VAULT_CLUSTER_ADDR:-https://0.0.0.0:8201}")
  export VAULT_CLUSTER_ADDR
fi

if [ -n "$VAULT_LOCAL_CONFIG" ] && ! printf '%s\n' "$VAULT_LOCAL_CONFIG" >"$config/local.json"; then
  echo "docker-entrypoint.sh: VAULT_LOCAL_CONFIG requires a writable $config (with a read-only root file system, mount a tmpfs)" >&2
  exit 1
fi

case ${1:-} in
  # The arguments that charts pass to vault-k8s and Vault's CSI provider. The former includes a literal "2>&1".
  agent-inject)
    shift
    if [ "${1:-}" = '2>&1' ]; then shift; fi
    set -- coffer-injector "$@"
    ;;
  -endpoint=* | --endpoint=*) set -- coffer-csi-provider "$@" ;;
  -*) set -- vault "$@" ;;
  server)
    shift
    # a development server stores its root token in the home directory, which may be read-only
    touch "$HOME/.vault-token" 2>/dev/null || set -- -dev-no-store-token "$@"
    set -- vault server -config="$config" -dev-root-token-id="$VAULT_DEV_ROOT_TOKEN_ID" \
      -dev-listen-address="${VAULT_DEV_LISTEN_ADDRESS:-0.0.0.0:8200}" "$@"
    ;;
  # the shell and busybox have programs of these names
  read | login | patch | print | write) set -- vault "$@" ;;
  *) if [ -n "${1:-}" ] && ! command -v "$1" >/dev/null; then set -- vault "$@"; fi ;;
esac

# Compose files that are passed around write the unseal keys beside the data, with `vault operator init > init-keys.txt` whenever the
# server is sealed: at the second start that would empty the file. So the node is unsealed with what is in it. That may come too late
# on a busy machine: the file is made read-only, and a copy is kept against scripts that run as root.
say() { echo "docker-entrypoint.sh: $1" >&2; }
# `state` is 0 if the node is unsealed, 2 if it is sealed, 1 if it does not respond; `why` has the details.
ask_state() {
  state=0
  why=$(vault status 2>&1) || state=$?
}
unseal_by_file() {
  if [ -z "$VAULT_ADDR$COFFER_ADDR" ]; then
    # TLS and its server names depend on the configuration, so try the local node with both schemes.
    export VAULT_ADDR=http://127.0.0.1:8200 VAULT_SKIP_VERIFY=true
    other=https://127.0.0.1:8200
  fi
  tries=0
  while ask_state; [ "$state" = 1 ]; do
    tries=$((tries + 1))
    if [ "$tries" = 60 ]; then
      say "the node was not unsealed with $keys: it did not respond at ${VAULT_ADDR:-$COFFER_ADDR}. Set VAULT_ADDR, and VAULT_CACERT for TLS. $why"
      return
    fi
    if [ -n "${other:-}" ]; then
      last=$VAULT_ADDR VAULT_ADDR=$other
      other=$last
    fi
    sleep 1
  done
  [ "$state" = 2 ] || return 0
  sed -n 's/^Unseal Key [0-9]*: //p' "$keys.kept" | {
    while [ "$state" = 2 ] && read -r key; do
      if ! why=$(printf %s "$key" | vault write sys/unseal key=- 2>&1); then
        say "the node refused a key of $keys: $why"
        return
      fi
      ask_state
    done
    if [ "$state" = 0 ]; then say "the node is unsealed with $keys"; else say "the node is still sealed: $keys has too few keys"; fi
  }
}
if [ "${1:-}" = vault ] && [ "${2:-}" = server ] && [ -z "$SKIP_UNSEAL" ]; then
  umask 077
  if [ -s "$keys" ]; then cp -f "$keys" "$keys.kept"; fi
  if [ -s "$keys.kept" ]; then
    [ -s "$keys" ] || cp "$keys.kept" "$keys"
    chmod 400 "$keys" || say "$keys stays open to be written: a script may empty it"
    echo "WARNING: $keys is stored next to the data, so anyone with the volume can decrypt it. The node is unsealed with it." >&2
    unseal_by_file &
  fi
fi

# PID 1 has to reap orphaned processes and forward signals.
init=
if [ $$ = 1 ]; then init='tini --'; fi

# The server needs no capabilities, so none are set and SKIP_SETCAP has no effect.
if [ "${1:-}" = vault ] && [ "$(id -u)" = 0 ]; then
  if [ -z "$SKIP_CHOWN" ]; then chown -R 100:1000 /vault/config /vault/data /vault/file /vault/logs || true; fi
  exec setpriv --reuid=100 --regid=1000 --clear-groups $init "$@"
fi
exec $init "$@"
