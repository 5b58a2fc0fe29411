/** The container runtime of test pods: command lines that run a program in the shipped image. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

const MOUNT_ROOT = join(import.meta.dirname, 'mount-root.sh');

/** @param {number} pid @returns {string[]} a prefix that runs a command in the namespaces of that process */
const enter = (pid) => ['nsenter', '--target', String(pid), '--mount', '--net', '--pid', '--uts'];

/** @param {number | undefined} pid @returns {number | undefined} its first child, if both exist */
export function childOf(pid) {
  if (pid === undefined) return undefined;
  try {
    return parseInt(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')) || undefined;
  } catch (error) {
    if (error.code === 'ENOENT' || error.code === 'ESRCH') return undefined;
    throw error;
  }
}

export class Runtime {
  /**
   * @param {object} parts
   * @param {object} parts.image see `imageFiles`
   * @param {number} parts.podPid the process that holds the pod's namespaces
   * @param {string} parts.folder for the root file system
   * @param {object} parts.security the security contexts of pod and container, merged
   * @param {boolean} parts.sharesProcesses
   * @param {Record<string, string>} parts.environment
   * @param {string} [parts.workingDir]
   * @param {string[]} parts.limit see `CpuLimits.prefixFor`
   */
  constructor(parts) {
    Object.assign(this, parts);
    this.root = join(parts.folder, 'root');
  }

  /** @param {[source: string, target: string, mode: 'ro' | 'rw'][]} mounts */
  async mount(mounts) {
    const outerFirst = mounts.toSorted(([, a], [, b]) => a.length - b.length);
    const [program, ...args] = [...enter(this.podPid), MOUNT_ROOT, this.image.root, this.folder, ...outerFirst.flat()];
    await promisify(execFile)(program, args);
  }

  /** @param {string[]} command @returns {string[]} starts the container */
  startCommand(command) {
    const namespaces = this.sharesProcesses ? [] : ['--pid', `--mount-proc=${this.root}/proc`];
    return [...this.limit, ...enter(this.podPid), 'unshare', '--fork', ...namespaces, ...this.#inImage(command)];
  }

  /** `nsenter` and `unshare` each wait for a child, and pass no signal on. @param {number} [pid] of `startCommand` */
  mainPid(pid) {
    return childOf(childOf(pid));
  }

  /** @param {string[]} command @param {number} [pid] of `startCommand` @returns {string[]} runs beside the main process */
  execCommand(command, pid) {
    return [...this.limit, ...enter(this.mainPid(pid) ?? this.podPid), ...this.#inImage(command)];
  }

  #inImage(command) {
    const { image, security, environment, workingDir = '/' } = this;
    const { runAsUser = image.uid, fsGroup = [], supplementalGroups = [] } = security;
    const { runAsGroup = runAsUser === image.uid ? image.gid : 0 } = security;
    const groups = [runAsGroup, fsGroup, supplementalGroups].flat();
    return [
      ...['chroot', `--userspec=+${runAsUser}:+${runAsGroup}`, `--groups=${groups.join()}`, this.root],
      ...['/usr/bin/env', '-i', `--chdir=${workingDir}`],
      ...Object.entries(environment).map(([name, value]) => `${name}=${value}`),
      ...command,
    ];
  }
}
