/** All that `npm test` runs after the build, each a process of Node. */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { REQUIREMENTS, packagesFor } from './requirements.mjs';

export const root = join(import.meta.dirname, '../..');

/** Folders of `e2e`. */
const FOLDERS = [
  'clients',
  'security',
  'cluster',
  'kit',
  'storage',
  'releases',
  'chaos',
  'operations',
  'interface',
  'kubernetes',
  'plugins',
  'vault',
];

const WHOLE_WORKSPACE = {
  unit: ['tools/test/unit.mjs'],
  lint: ['tools/test/lint.mjs'],
  format: ['node_modules/prettier/bin/prettier.cjs', '--check', '.'],
  'conformance/server': ['e2e/conformance/run.mjs', '--part=server'],
  'conformance/standby': ['e2e/conformance/run.mjs', '--part=standby'],
  'conformance/commands': ['e2e/conformance/run.mjs', '--part=commands'],
  document: ['e2e/document/document.mjs', 'check'],
  'chaos/rounds': ['e2e/chaos/run.mjs', '--short', '--seed=1'],
  'storage/rounds-on-postgresql': ['e2e/chaos/run.mjs', '--storage=postgresql', '--rounds=2', '--seed=102'],
  'storage/rounds-on-etcd': ['e2e/chaos/run.mjs', '--storage=etcd', '--rounds=2', '--seed=208'],
};

/** What nothing else may run beside, and why. */
const ALONE = {
  'cluster/failover': 'a node that is kept from its processor for 300 ms loses the lead',
  'cluster/floods': 'the leader has to stay while its machine is flooded',
  'security/directory-logins': 'it compares response times, which other tests distort',
  'storage/dynamodb': 'on a busy machine, the mock of DynamoDB responds more slowly than the lock of 2 s allows',
};

/** What takes longest begins first, so that no lane is left with it at the end. */
const FIRST = [
  'unit',
  'conformance/commands',
  'document',
  'vault/terraform',
  'interface/looks',
  'cluster/snapshot',
  'cluster/membership',
  'chaos/rounds',
  'cluster/faults',
  'cluster/autopilot-zones',
  'conformance/server',
  'kubernetes/load',
  'kubernetes/operator',
  'storage/migrate',
  'security/storage-not-trusted',
  'operations/release',
  'operations/containers',
  'kit/faults',
];

/** `npm run test:quick`, after the build. Nothing here needs root or a service. */
export const QUICK = [{ name: 'unit', args: ['tools/test/unit.mjs', '--quick'], limitSeconds: 1800 }];

/** A task that takes longer hangs. */
const LIMIT_SECONDS = 900;
/** These take longer on a busy machine. */
const LIMITS = {
  unit: 3600,
  'conformance/commands': 1800,
  document: 1800,
  'interface/looks': 1800,
  'operations/containers': 1800,
  'vault/terraform': 1800,
  // Whichever begins first compiles the test plugins, and the others wait for it.
  'plugins/cluster': 1800,
  'plugins/faults': 1800,
  'plugins/features': 1800,
  'plugins/published': 1800,
  'plugins/replication': 1800,
  'vault/import-plugins': 1800,
  'vault/plugins': 1800,
};

/**
 * Whether a file runs in a network namespace with loopback only. Vault would call metadata addresses. Chromium aborts its requests
 * when an address of the machine changes, and the Kubernetes tests add one.
 */
const isIsolated = (file) =>
  file.startsWith('e2e/vault/') || packagesFor(join(root, file), REQUIREMENTS).includes('chromium');

/** How a file of end-to-end tests is run; one test has five minutes. The runner needs no process of its own beside that of the file. */
export const endToEnd = (file) => [
  ...(isIsolated(file) ? ['e2e/vault/isolated.mjs'] : []),
  ...['--test', '--test-isolation=none', '--test-timeout=300000', '--test-reporter=spec'],
  file,
];

/** @returns {{name: string, args: string[], limitSeconds: number, alone?: string}[]} in the order in which they are to begin */
export function allTasks() {
  const files = globSync(`e2e/{${FOLDERS.join()}}/*.test.mjs`, { cwd: root }).sort();
  const tasks = new Map([
    ...Object.entries(WHOLE_WORKSPACE),
    ...files.map((file) => [file.slice('e2e/'.length, -'.test.mjs'.length), endToEnd(file)]),
  ]);
  const unknown = [...FIRST, ...Object.keys(ALONE), ...Object.keys(LIMITS)].filter((name) => !tasks.has(name));
  if (unknown.length > 0) throw new Error(`tools/test/tasks.mjs names what is not there: ${unknown.join(', ')}`);
  return [...new Set([...FIRST, ...tasks.keys()])].map((name) => ({
    name,
    args: tasks.get(name),
    limitSeconds: LIMITS[name] ?? LIMIT_SECONDS,
    alone: ALONE[name],
  }));
}
