/** Runs the commands of docs/getting-started/kubernetes.md in a test cluster. */
import { execFile } from 'node:child_process';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import { blocksOf } from '../printed-commands.mjs';
import { coffer, root } from '../program.mjs';

/** The test kubelet has no API, so `kubectl logs` reads the container's log file, and nothing is forwarded. */
const KUBECTL = `kubectl() {
  case $3 in
    logs) cat "$HOME/pods/$(command kubectl "$1" "$2" get pod "$4" -o jsonpath='{.metadata.uid}')/$4.log" ;;
    port-forward) command kubectl "$1" "$2" get "$4" ;;
    *) command kubectl "$@" ;;
  esac
}`;

/** @param {...string} headings @returns {string} the commands under them */
export const commandsUnder = (...headings) =>
  headings.flatMap((heading) => blocksOf('getting-started/kubernetes.md', heading)).join('\n');

/**
 * Runs a script in the checkout, and rejects at its first failure. It is asynchronous, unlike `runScript`, because the
 * kubelet runs in this process.
 *
 * @param {import('./kubernetes.mjs').Kubernetes} cluster
 * @param {string} script
 * @returns {Promise<string>} standard output
 */
export async function runInCluster(cluster, script) {
  const { programs, kubeconfig } = cluster.control;
  const env = {
    PATH: `${dirname(coffer)}:${programs}:${process.env.PATH}`,
    KUBECONFIG: kubeconfig,
    HOME: cluster.folder,
  };
  try {
    const { stdout } = await promisify(execFile)('bash', ['-ec', `${KUBECTL}\n${script}`], { cwd: root, env });
    return stdout;
  } catch (cause) {
    throw new Error(`${cause.stdout}${cause.stderr}${cluster.trouble()}`, { cause });
  }
}
