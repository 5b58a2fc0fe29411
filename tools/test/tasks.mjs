/** All that `npm test` runs after the build, each a process of Node. */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { isLong } from '../../e2e/harness/long.mjs';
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
  'lifetime',
  'operations',
  'interface',
  'kubernetes',
  'plugins',
  'vault',
];

const WHOLE_WORKSPACE = {
  unit: ['tools/test/unit.mjs'],
  image: ['e2e/containers/prebuild.mjs'],
  lint: ['tools/test/lint.mjs'],
  format: ['node_modules/prettier/bin/prettier.cjs', '--check', '.'],
  'conformance/server': ['e2e/conformance/run.mjs', '--part=server'],
  'conformance/standby': ['e2e/conformance/run.mjs', '--part=standby'],
  'conformance/commands': ['e2e/conformance/run.mjs', '--part=commands'],
  document: ['e2e/document/document.mjs', 'check'],
  'chaos/rounds': ['e2e/chaos/run.mjs', '--short', '--seed=1'],
  'storage/rounds-on-postgresql': ['e2e/chaos/run.mjs', '--storage=postgresql', '--rounds=2', '--seed=102'],
  'storage/rounds-on-etcd': ['e2e/chaos/run.mjs', '--storage=etcd', '--rounds=2', '--seed=208'],
  ...(isLong && { 'cluster/switchovers': ['e2e/replication/switchovers.mjs', '--rounds=100', '--nodes=3'] }),
};

/** What nothing else may run beside, and why. */
const ALONE = {
  'cluster/failover': 'a leader that gets no CPU for a second is deposed',
  'cluster/floods': 'the leader has to stay while its machine is flooded',
  'releases/upgrades': 'no request may fail, with the default Raft timing',
  'security/directory-logins': 'it compares response times, which other tests distort',
  'storage/dynamodb': 'on a busy machine, the mock of DynamoDB responds more slowly than the lock of 2 s allows',
  'vault/terraform': 'an election fails an apply, and three nodes load every engine beside seven other servers',
};

/** What a whole run includes only in its long form. Each also runs by name. */
const LONG_ONLY = [
  // load, repeated faults, response times and fuzzing
  'chaos/harness',
  'cluster/floods',
  'cluster/killed-makers',
  'cluster/large-requests',
  'cluster/steady-writes',
  'interface/crowd',
  'kubernetes/load',
  'releases/upgrades',
  'security/directory-logins',
  'security/schemathesis',
  // sweeps over every screen or request
  'interface/copies',
  'interface/looks',
  'vault/second-run',
  'vault/surface',
  // further topologies
  'cluster/autopilot-zones',
  'cluster/lost-members',
  'cluster/trial-replication',
  'kubernetes/operator',
  'kubernetes/replication',
  'kubernetes/rights',
  'operations/production-cluster',
  // clusters on further storage backends, whose contract the specs check
  'storage/consul',
  'storage/dynamodb',
  'storage/etcd',
  'storage/etcd-cluster',
  'storage/migrate',
  'storage/rounds-on-etcd',
  'storage/rounds-on-postgresql',
  // further counterparts
  'interface/import',
  'security/active-directory',
  'security/fips',
  'vault/cloud-logins',
  'vault/import-catch-up',
  'vault/import-sources',
  'vault/plugins',
  // further builds of the workspace
  'kit/generator',
  'kit/writing-an-engine',
  'operations/install',
  'vault/typescript-plugin',
];

/** What takes longest begins first, so that no lane is left with it at the end. */
const FIRST = [
  'unit',
  'image',
  'conformance/commands',
  'document',
  'operations/install',
  'lint',
  'interface/looks',
  'cluster/snapshot',
  'cluster/membership',
  'chaos/rounds',
  'lifetime/short',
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
  'releases/requests',
  'vault/import-catch-up',
  'vault/import-engines',
  'vault/surface',
];

/** `npm run test:quick`, after the build. Nothing here needs root or a service. */
export const QUICK = [{ name: 'unit', args: ['tools/test/unit.mjs', '--quick'], limitSeconds: 1800 }];

/** A task that takes longer hangs. Beside others it may get a fifth of a core, and wait for another task's build. */
const LIMIT_SECONDS = isLong ? 7200 : 1800;
/** These take longer on a busy machine. */
const LIMITS = { unit: 4800, document: 3000 };
const TEST_TIMEOUT_MS = isLong ? 3_600_000 : 600_000;

/** The sizes of `npm run test:long`, for tests that have a variable of their own. The environment overrides them. */
export const LONG_VARIABLES = {
  COFFER_AGENT_MINUTES: '10',
  COFFER_FAULT_ROUNDS: '20',
  COFFER_FLOOD_SECONDS: '10',
  COFFER_FUZZ_SECONDS: '600',
  COFFER_KILLS: '100',
  COFFER_KUBERNETES_LONG: '1',
  COFFER_LINT_ALL: join(root, 'dist/linted-certificates'),
  COFFER_MOVES_LONG: '1',
  COFFER_NAMESPACES: '1000',
  COFFER_PAUSES_LONG: '1',
  COFFER_POLICY_REQUESTS: '100000',
  COFFER_REVOCATION_ROUNDS: '100',
  COFFER_SCHEMATHESIS: 'pki,transit',
  COFFER_TEMPLATES: '100000',
  REPLICATION_SEEDS: '2000',
  SIM_SCHEDULES: '10000',
};

/** In long runs these assert durations, and so run alone. */
const TIMED = [
  'cluster/forwarding',
  'cluster/killed-makers',
  'cluster/moves',
  'interface/crowd',
  'interface/first-load',
  'kit/outside',
  'kubernetes/admission',
];

/**
 * Whether a file runs in a network namespace with loopback only. Vault and the AWS SDK would call metadata addresses. Chromium
 * aborts its requests when an address of the machine changes, and the Kubernetes tests add one.
 */
const isIsolated = (file) =>
  file.startsWith('e2e/vault/') ||
  file === 'e2e/releases/requests.test.mjs' ||
  file === 'e2e/auth/aws-login.test.mjs' ||
  packagesFor(join(root, file), REQUIREMENTS).includes('chromium');

/** How a file of end-to-end tests is run. The runner needs no process of its own beside that of the file. */
export const endToEnd = (file) => [
  ...(isIsolated(file) ? ['e2e/harness/isolated.mjs'] : []),
  ...['--test', '--test-isolation=none', `--test-timeout=${TEST_TIMEOUT_MS}`, '--test-reporter=spec'],
  file,
];

/** @returns {{name: string, args: string[], limitSeconds: number, isLongOnly: boolean, alone?: string}[]} in starting order */
export function allTasks() {
  const files = globSync(`e2e/{${FOLDERS.join()}}/*.test.mjs`, { cwd: root }).sort();
  const tasks = new Map([
    ...Object.entries(WHOLE_WORKSPACE),
    ...files.map((file) => [file.slice('e2e/'.length, -'.test.mjs'.length), endToEnd(file)]),
  ]);
  const unknown = [...FIRST, ...TIMED, ...LONG_ONLY, ...Object.keys(ALONE), ...Object.keys(LIMITS)].filter(
    (name) => !tasks.has(name),
  );
  if (unknown.length > 0) throw new Error(`tools/test/tasks.mjs names what is not there: ${unknown.join(', ')}`);
  return [...new Set([...FIRST, ...tasks.keys()])].map((name) => ({
    name,
    args: tasks.get(name),
    limitSeconds: Math.max(LIMITS[name] ?? 0, LIMIT_SECONDS),
    isLongOnly: LONG_ONLY.includes(name),
    alone: isLong && TIMED.includes(name) ? 'it asserts durations' : ALONE[name],
  }));
}
