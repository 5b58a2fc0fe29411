/**
 * `with-opencryptoki.mjs ARGUMENTS…` runs Node beside an openCryptoki daemon with an empty software token. Its paths
 * are compiled in, so private namespaces keep it apart from the machine's tokens, and end the daemon with the test.
 */
import { spawnSync } from 'node:child_process';

const SETUP = `
for folder in /run /dev/shm /etc/opencryptoki /var/lib/opencryptoki; do mount -t tmpfs tmpfs $folder; done
install -d -g pkcs11 -m 770 /run/lock/opencryptoki /run/lock/opencryptoki/swtok /var/lib/opencryptoki/swtok/TOK_OBJ
printf 'version opencryptoki-3.1\\nslot 0\\n{\\nstdll = libpkcs11_sw.so\\n}\\n' >/etc/opencryptoki/opencryptoki.conf
/usr/sbin/pkcsslotd
# Debian's openCryptoki crashes in the libitm of GCC 16, which a machine may load first.
export LD_PRELOAD=$(dpkg -L libitm1 | grep 'libitm.so.1$')
COFFER_TEST_OPENCRYPTOKI=1 "$@"`;

const namespaces = ['--mount', '--ipc', '--pid', '--mount-proc', '--kill-child'];
const command = ['sh', '-ec', SETUP, 'sh', process.execPath, ...process.argv.slice(2)];
process.exitCode = spawnSync('unshare', [...namespaces, ...command], { stdio: 'inherit' }).status ?? 1;
