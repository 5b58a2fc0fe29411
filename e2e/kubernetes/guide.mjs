/** Runs the commands of docs/getting-started/kubernetes.md in a test cluster. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { blocksOf } from '../harness/printed-commands.mjs';
import { root } from '../harness/program.mjs';

/** What the test cluster lacks: a registry, and the kubelet's API for `logs` and `exec`. */
const SHIMS = `server=("$@")
docker() { :; }
helm() { command helm "$@" \${HELM_FLAGS---set injector.enabled=false}; }
kubectl() {
  case $3 in
    logs) cat "$HOME/pods/$(command kubectl "$1" "$2" get pod "$4" -o jsonpath='{.metadata.uid}')/$4.log" ;;
    exec)
      if [ "$2 $4 $5 $6" = 'vault -i vault-0 --' ]; then "\${server[@]}" "\${@:7}"
      else [ "$2 $4 $5" = 'vault vault-0 --' ] && "\${server[@]}" "\${@:6}" </dev/null; fi ;;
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
    PATH: `${programs}:${process.env.PATH}`,
    KUBECONFIG: kubeconfig,
    HOME: cluster.folder,
    REGISTRY: 'registry.test',
    REGISTRY_USER: 'user',
    REGISTRY_PASSWORD: 'password',
  };
  const server = cluster.kubelet.pod('vault', 'vault-0')?.containers[0].commandFor([]) ?? [];
  const args = ['-ec', `${SHIMS}\n${script}`, 'bash', ...server];
  try {
    const { stdout } = await promisify(execFile)('bash', args, { cwd: root, env });
    return stdout;
  } catch (cause) {
    // A test run shows only the start of an error.
    throw new Error(`${cause.stderr}${cluster.trouble()}\n=== standard output\n${cause.stdout}`, { cause });
  }
}
