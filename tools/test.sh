#!/usr/bin/env bash
# npm test: installs what is missing, then builds and runs all tests (tools/test/run.mjs); with names, these only.
# The last line is "N passed, N failed"; the exit code is 1 when anything failed.
set -uo pipefail
cd "$(dirname "$0")/.."

node=node_modules/node/bin/node

# What Debian has.
install_programs() {
  local missing=() name
  for name in curl jq; do command -v "$name" >/dev/null || missing+=("$name"); done
  python3 -c 'import venv, ensurepip' 2>/dev/null || missing+=(python3-venv python3-pip)
  # databases that can take the place of our own storage
  compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || missing+=(postgresql)
  command -v etcd >/dev/null || missing+=(etcd-server)
  [ -x /usr/sbin/pgbouncer ] || missing+=(pgbouncer)
  # what logins are tried on, beside slapd
  [ -x /usr/sbin/freeradius ] || missing+=(freeradius)
  [ -x /usr/sbin/krb5kdc ] || missing+=(krb5-kdc)
  [ -x /usr/sbin/kadmin.local ] || missing+=(krb5-admin-server)
  command -v kvno >/dev/null || missing+=(krb5-user)
  # an Active Directory domain controller
  [ -x /usr/sbin/samba ] && [ -d /usr/share/samba/setup ] || missing+=(samba samba-ad-provision samba-dsdb-modules samba-vfs-modules)
  # a forward proxy
  command -v tinyproxy >/dev/null || missing+=(tinyproxy-bin)
  compgen -G '/usr/lib/*/libnss_wrapper.so' >/dev/null || missing+=(libnss-wrapper)
  command -v mariadb-install-db >/dev/null || missing+=(mariadb-server)
  command -v redis-server >/dev/null || missing+=(redis-server)
  command -v influxd >/dev/null || missing+=(influxdb)
  [ -x /usr/lib/rabbitmq/bin/rabbitmq-server ] || missing+=(rabbitmq-server)
  # what the document's commands speak to
  for name in slapd prometheus openssl; do PATH=$PATH:/usr/sbin command -v "$name" >/dev/null || missing+=("$name"); done
  command -v ip >/dev/null || missing+=(iproute2)
  command -v ps >/dev/null || missing+=(procps)
  # what users log in to with certificates for SSH
  [ -x /usr/sbin/sshd ] || missing+=(openssh-server)
  command -v ssh-keygen >/dev/null || missing+=(openssh-client)
  command -v sshpass >/dev/null || missing+=(sshpass)
  # what a release is installed with
  command -v systemd-analyze >/dev/null || missing+=(systemd)
  # what runs the image and the Compose files
  for name in podman podman-compose buildah crun; do command -v "$name" >/dev/null || missing+=("$name"); done
  [ -x /usr/sbin/iptables ] || missing+=(iptables)
  [ -x /usr/sbin/dnsmasq ] || missing+=(dnsmasq-base)
  [ -x /usr/lib/cni/bridge ] || missing+=(containernetworking-plugins)
  [ -x /usr/lib/cni/dnsname ] || missing+=(golang-github-containernetworking-plugin-dnsname)
  # clients of ACME
  for name in lego certbot dehydrated uacme; do command -v "$name" >/dev/null || missing+=("$name"); done
  # a client of EST
  command -v pki >/dev/null || missing+=(strongswan-pki libstrongswan-standard-plugins)
  # an authority and a name server, for our own client
  command -v pebble >/dev/null || missing+=(pebble)
  [ -x /usr/sbin/knotd ] || missing+=(knot)
  # what reads the audit device `syslog`
  [ -x /usr/sbin/rsyslogd ] || missing+=(rsyslog)
  # a hardware security module
  command -v softhsm2-util >/dev/null || missing+=(softhsm2)
  # an authenticator
  command -v oathtool >/dev/null || missing+=(oathtool)
  # what people log in with
  command -v chromium >/dev/null || missing+=(chromium)
  # load that keeps a node busy
  command -v wrk >/dev/null || missing+=(wrk)
  # disks that are slow, hang or fail, and clocks that are wrong
  for name in strace faketime; do command -v "$name" >/dev/null || missing+=("$name"); done
  [ ${#missing[@]} -eq 0 ] && return 0
  if [ "$(id -u)" -eq 0 ] && command -v apt-get >/dev/null; then
    apt-get update -q && DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends "${missing[@]}"
  else
    echo "these programs are missing, and installing them needs root: ${missing[*]}"
    return 1
  fi
}

set_up() {
  local said status=0
  said=$(mktemp)
  # beside npm, which waits for its registry for most of the time
  install_programs >"$said" 2>&1 &
  local programs=$!
  if [ ! -x "$node" ] || [ ! -e node_modules/jest ] || [ ! -e node_modules/@coffer/kernel/package.json ]; then
    npm ci --no-audit --no-fund || status=1
  fi
  # Debian has no Consul: without one, the tests on it are left out
  if ! command -v consul >/dev/null && [ ! -e node_modules/.cache/consul/bin/consul ] && command -v micromamba >/dev/null; then
    micromamba create -y -q -p node_modules/.cache/consul -c conda-forge consul || echo 'there will be no Consul'
  fi
  # The reference, and its best-known client. Without them, the tests in e2e/vault are skipped.
  if [ ! -e node_modules/.cache/vault/bin/vault ] && command -v micromamba >/dev/null; then
    micromamba create -y -q -p node_modules/.cache/vault -c conda-forge vault=2.0.1 terraform=1.15 terraform-provider-vault=5.9.0 ||
      echo 'Vault and Terraform could not be installed'
  fi
  if ! wait "$programs"; then
    cat "$said"
    status=1
  fi
  rm "$said"
  return "$status"
}

if [ $# -eq 0 ]; then
  log=$(mktemp) started=$SECONDS
  if ! set_up >"$log" 2>&1; then
    tail -n 80 "$log"
    rm "$log"
    echo "0 passed, 1 failed"
    exit 1
  fi
  rm "$log"
  echo "all programs are there after $((SECONDS - started)) s"
fi
exec "$node" tools/test/run.mjs "$@"
