# What users of Vault's image rely on, in a read-only container without capabilities.
start() { podman run -d --read-only --cap-drop=ALL --network=none -e VAULT_ADDR=http://127.0.0.1:8200 "$@" >/dev/null; }
start --name vault hashicorp/vault:1.15
within podman exec vault wget -qO- http://127.0.0.1:8200/v1/sys/health
podman exec vault sh -ec '
  for tool in base64 flock install ip killall nc nohup pgrep pkill printenv timeout wget; do
    command -v $tool >/dev/null || echo "missing: $tool"
  done
  [[ $(grep -c BEGIN /etc/ssl/certs/ca-certificates.crt) -gt 100 ]] || echo "missing: CA certificates"
  find /usr -xdev -type f -perm /6000
  echo "user: $(id -un) $(id -u):$(id -g)"
  echo packages: $(dpkg-query -W -f "\${Package} " busybox libc6)
  echo "init: $(cat /proc/1/comm)"
  echo "parent of vault:" $(ps -o ppid= -p "$(pidof vault)")
  killall -HUP vault
  orphan=$(sh -c "sleep 600 >/dev/null & echo \$!")
  kill $orphan
  timeout 120 sh -c "while [ -e /proc/$orphan ]; do sleep 0.1; done"
'
podman stop --time=120 vault >/dev/null
echo "exit code: $(podman wait vault)"

processes() { podman exec "$1" sh -ec "pid=\$(pidof $1); echo \$(ps -o uid=,comm= -p 1,\$pid)"; }
start --name coffer --entrypoint=coffer hashicorp/vault:1.15 server -dev -dev-no-store-token
within processes coffer
echo "without the entrypoint: $(cat /run/last)"
podman rm --force --time=0 coffer vault >/dev/null

start --name vault --user=root --cap-add=SETUID,SETGID -e SKIP_CHOWN=1 hashicorp/vault:1.15
within processes vault
echo "started as root: $(cat /run/last)"
