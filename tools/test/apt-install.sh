#!/bin/sh
# Installs Debian packages without starting or enabling their services. Needs root.
set -eu
policy=${DPKG_ROOT:-}/usr/sbin/policy-rc.d
preset=${DPKG_ROOT:-}/run/systemd/system-preset/00-coffer-tests.preset
restore() {
  rm -f "$preset"
  if grep -qs coffer-tests "$policy"; then rm "$policy"; fi
  if [ -e "$policy.coffer" ]; then mv "$policy.coffer" "$policy"; fi
}
# An earlier run may have been killed.
restore
trap restore EXIT
trap 'exit 130' INT TERM HUP
if [ -e "$policy" ]; then mv "$policy" "$policy.coffer"; fi
printf '#!/bin/sh\n# coffer-tests\nexit 101\n' >"$policy"
chmod 755 "$policy"
mkdir -p "${preset%/*}"
echo 'disable *' >"$preset"
apt-get update -qq
DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends "$@"
