/** An emulated Debian guest, for tests that need a kernel and a systemd of their own. */
import { execFileSync, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { cached } from '../harness/cached.mjs';
import { Hopeless, eventually } from '../harness/program.mjs';

export const HOST_ADDRESS = '192.0.2.1';
/** build.sh sets this address, and the port of the shell. */
export const GUEST_ADDRESS = '192.0.2.2';
const SHELL_PORT = 23;

/** This limit only guards against a hang: emulation on a busy machine is a hundred times slower than native code. */
export const WAIT_MS_MAX = 900_000;

const BUILD = join(import.meta.dirname, 'build.sh');

/** @returns {string} a directory with `kernel` and `disk`, which is rebuilt when its script changes */
export function guestImage() {
  const digest = createHash('sha256').update(readFileSync(BUILD)).digest('hex');
  return cached(`guest-${digest.slice(0, 8)}`, 'unshare --mount "$1"', BUILD);
}

/** Runs a script outside the guest. @param {string} script @param {...string} args @returns {string} its output */
export const onHost = (script, ...args) =>
  execFileSync('sh', ['-ec', `PATH=$PATH:/usr/sbin\n${script}`, 'sh', ...args], { encoding: 'utf8', stdio: 'pipe' });

/** @param {string} image @returns {string[]} */
const qemuArguments = (image) => [
  ...['-nodefaults', '-display', 'none', '-no-reboot', '-serial', 'file:console', '-m', '3072'],
  // Newer models have vector instructions, which are slow to emulate.
  ...['-accel', 'tcg', '-cpu', 'Westmere'],
  // The timer check panics if the emulator is descheduled while the kernel starts.
  ...['-kernel', join(image, 'kernel'), '-append'],
  'root=/dev/nvme0n1 rootwait rw console=ttyS0 quiet panic=-1 mitigations=off no_timer_check nowatchdog',
  // NVMe is built into the kernel, which therefore needs no initrd.
  ...['-drive', `file=${join(image, 'disk')},format=raw,if=none,id=root,snapshot=on`],
  ...['-device', 'nvme,drive=root,serial=root', '-drive', 'file=files,format=raw,if=virtio,readonly=on'],
  ...['-netdev', 'tap,id=net,ifname=guest,script=no,downscript=no', '-device', 'virtio-net,netdev=net,romfile='],
];

export class Guest {
  #folder = mkdtempSync(join(tmpdir(), 'coffer-guest-'));
  /** @type {import('node:child_process').ChildProcess | undefined} */
  #qemu;

  /**
   * Boots a fresh guest. Call `stop` even if this fails.
   *
   * @param {string} files a directory, which the guest finds at /mnt
   */
  async start(files) {
    if (Object.keys(networkInterfaces()).some((name) => name !== 'lo'))
      throw new Error('the guest needs a network namespace with loopback only: see e2e/harness/isolated.mjs');
    onHost('mke2fs -q -t ext4 -O ^has_journal -d "$1" "$2" 4G', files, join(this.#folder, 'files'));
    onHost(`ip tuntap add guest mode tap; ip address add ${HOST_ADDRESS}/24 dev guest; ip link set guest up`);
    const command = ['--pdeathsig', 'KILL', 'qemu-system-x86_64', ...qemuArguments(guestImage())];
    const qemu = spawn('setpriv', command, { cwd: this.#folder, stdio: ['ignore', 'inherit', 'inherit'] });
    this.#qemu = qemu;
    const responds = () => {
      if (qemu.exitCode !== null) throw new Hopeless(`QEMU exited with ${qemu.exitCode}`);
      return this.run('echo up');
    };
    await eventually('the guest boots', responds, WAIT_MS_MAX).catch((error) => {
      throw new Error(`${error.message}\n${readFileSync(join(this.#folder, 'console'), { flag: 'a+' })}`);
    });
  }

  /**
   * Runs a Bash script as root, and throws at its first command that fails.
   *
   * @param {string} script
   * @returns {Promise<string>} its standard output and error, trimmed
   */
  async run(script) {
    const socket = connect({ host: GUEST_ADDRESS, port: SHELL_PORT, keepAlive: true, keepAliveInitialDelay: 60_000 });
    socket.write(`export SYSTEMD_BUS_TIMEOUT=${WAIT_MS_MAX}ms\n`);
    socket.write(`(set -euo pipefail\n${script}\n) </dev/null 2>&1; printf '\\nexit %d' $?; exit\n`);
    const output = await text(socket);
    if (!output.endsWith('\nexit 0')) throw new Error(`${script}\n${output}`);
    return output.slice(0, -'exit 0'.length).trim();
  }

  async stop() {
    if (this.#qemu?.kill('SIGKILL')) await once(this.#qemu, 'exit');
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
