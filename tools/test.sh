#!/usr/bin/env bash
# npm test: installs what is missing, then builds and runs all tests (tools/test/run.mjs); with names, only those.
# With --quick it installs only npm packages. The last line is "N passed, N failed"; the exit code is 1 after a failure.
# --long adds repetition and large sizes; --install only installs.
set -uo pipefail
cd "$(dirname "$0")/.."

node=node_modules/node/bin/node
log=$(mktemp)

fail() {
  tail -n 80 "$log"
  rm "$log"
  echo "$1"
  echo "0 passed, 1 failed"
  exit 1
}

install_debian_packages() {
  local missing
  missing=$(node tools/test/missing-packages.mjs) || return 1
  [ -z "$missing" ] && return 0
  if [ "$(id -u)" -eq 0 ] && command -v apt-get >/dev/null; then
    echo "installing with apt-get: $missing"
    # shellcheck disable=SC2086
    { apt-get update -q && DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends $missing; } >>"$log" 2>&1 ||
      return 1
    missing=$(node tools/test/missing-packages.mjs)
    [ -z "$missing" ] && return 0
  fi
  echo "these Debian packages are missing, and only root can install them: $missing"
  [ -z "${CI:-}" ] && echo "tests that need them are skipped"
}

install_npm_packages() {
  [ -x "$node" ] && [ -e node_modules/jest ] && [ -e node_modules/@coffer/kernel/package.json ] && return 0
  echo "installing with npm ci: node_modules"
  npm ci --no-audit --no-fund >>"$log" 2>&1
}

# conda_forge PROGRAM PACKAGE...: for what Debian does not have. Tests that need a missing program are skipped.
conda_forge() {
  local name=$1 prefix=node_modules/.cache/$1
  shift
  [ -e "$prefix/bin/$name" ] && return 0
  command -v micromamba >/dev/null || { echo "not installed, for lack of micromamba: $*"; return 0; }
  echo "installing from conda-forge into $prefix: $*"
  micromamba create -y -q -p "$prefix" -c conda-forge "$@" >>"$log" 2>&1 || echo "could not be installed: $*"
}

if [ "${1:-}" = --long ]; then
  export COFFER_TEST_LONG=1
  shift
fi
if [ "${1:-}" = --quick ]; then
  install_npm_packages || fail "npm ci failed"
elif [ $# -eq 0 ] || [ "$1" = --install ]; then
  # npm mostly waits for its registry, so apt-get runs beside it.
  install_debian_packages &
  debian=$!
  install_npm_packages || { wait; fail "npm ci failed"; }
  command -v consul >/dev/null || conda_forge consul consul
  conda_forge vault vault=2.0.1 terraform=1.15 terraform-provider-vault=5.9.0
  conda_forge actionlint actionlint
  wait "$debian" || fail "Debian packages are missing"
  echo "some tests install more into node_modules/.cache at first use: from PyPI, conda-forge and the Go proxy"
  echo "set-up took $SECONDS s"
fi
rm "$log"
[ "${1:-}" = --install ] && exit 0
exec "$node" tools/test/run.mjs "$@"
