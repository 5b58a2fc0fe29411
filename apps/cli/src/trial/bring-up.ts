import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { ConnectionError } from '@coffer/api-client';
import type { Responses } from '@coffer/api-types';
import { systemClock } from '@coffer/kernel';
import { checkPorts } from './check-ports.ts';
import { readKeys, restoreAdvice, startOverAdvice, writeKeys } from './keys-file.ts';
import type { Keys } from './keys-file.ts';
import { StartError, short } from './start-error.ts';
import type { TrialNode } from './trial-node.ts';

const TIMEOUT_SECONDS = 60;
const POLL_MS = 100;
/** What `sys/health` returns on each node of a DR secondary. */
const DR_SECONDARY = 472;

/** What to start. */
export interface Trial {
  readonly nodes: readonly TrialNode[];
  readonly data: string;
  /** Key shares to use instead of those in `init.json`. */
  readonly unsealKeys: readonly string[];
  /** Whether a new cluster gets a KV engine at `secret/`. */
  readonly mountsSecret: boolean;
  readonly warn: (text: string) => void;
}

/** A cluster that is unsealed and has an active node. */
export interface RunningTrial extends Trial {
  readonly token: string;
  readonly active: TrialNode;
}

type SealStatus = Responses['GET sys/seal-status'];

const sealStatus = async (node: TrialNode): Promise<Partial<SealStatus>> =>
  (await node.request<SealStatus>({ method: 'GET', path: 'sys/seal-status' })).body;

/** Repeats an attempt until it has a result. @throws StartError after a timeout, or when a node exits */
export async function waitFor<T>(
  what: string,
  { nodes }: Trial,
  attempt: () => Promise<T | false | undefined>,
): Promise<T> {
  const endMs = systemClock.monotonicMs() + TIMEOUT_SECONDS * 1000;
  let last = '';
  while (systemClock.monotonicMs() < endMs) {
    for (const node of nodes) node.checkRunning();
    try {
      const found = await attempt();
      if (found !== undefined && found !== false) return found;
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error;
      last = ` (last error: ${error.message})`;
    }
    await pause(POLL_MS);
  }
  const logs = nodes.map(({ logFile }) => short(logFile)).join(', ');
  throw new StartError(`timed out after ${String(TIMEOUT_SECONDS)}s waiting for ${what}${last}. Logs: ${logs}`);
}

async function initialize(node: TrialNode, keysFile: string): Promise<Keys> {
  const request = { method: 'PUT', path: 'sys/init', body: { secret_shares: 1, secret_threshold: 1 } } as const;
  const { body, errors } = await node.request<Keys>(request);
  if (!body.keys_base64 || !body.root_token) throw new StartError(`initializing ${node.id} failed: ${errors}`);
  const keys = { keys_base64: body.keys_base64, root_token: body.root_token };
  writeKeys(keysFile, keys);
  return keys;
}

const notUnsealed = (node: TrialNode, reason: string): StartError =>
  new StartError(
    `the unseal key does not match the data of ${node.id} in ${short(node.folder)}: ${reason}.\n` +
      '- If the cluster was rekeyed, pass each required key share: --unseal-key=KEY --unseal-key=KEY …\n' +
      '  Shares that unseal the cluster are saved in init.json, as "keys_base64".\n' +
      '- If init.json or the directory came from another cluster, restore the original.\n' +
      'Nothing was changed. Keep all directories and keys until the cluster runs.',
  );

/** @param shares all are tried in turn: some may date from before a rekey */
async function unseal(node: TrialNode, trial: Trial, shares: readonly string[]): Promise<void> {
  await waitFor(`${node.id} to join`, trial, async () => (await sealStatus(node)).initialized);
  await waitFor(`${node.id} to unseal`, trial, async () => {
    const { sealed, t: needed = 1 } = await sealStatus(node);
    if (sealed === false) return true;
    if (needed > shares.length)
      throw notUnsealed(node, `it needs ${String(needed)} key shares, and there are ${String(shares.length)}`);
    let rejection: string | undefined;
    for (const key of shares) {
      const response = await node.request<SealStatus>({ method: 'PUT', path: 'sys/unseal', body: { key } });
      if (response.body.sealed === false) return true;
      if (response.status === 400) rejection = response.errors;
    }
    if (rejection !== undefined) throw notUnsealed(node, rejection);
    return false;
  });
}

async function isActive(node: TrialNode): Promise<boolean> {
  return (await node.request<Responses['GET sys/leader']>({ method: 'GET', path: 'sys/leader' })).body.is_self === true;
}

interface Health {
  readonly status: number;
  readonly body: Partial<Responses['GET sys/health']>;
}

const healthOf = (node: TrialNode): Promise<Health> =>
  node.request<Responses['GET sys/health']>({ method: 'GET', path: 'sys/health' });

const isOfSecondary = ({ status, body }: Health): boolean =>
  status === DR_SECONDARY || body.replication_performance_mode === 'secondary';

/** Waits until one node is active, and the others are its standbys and serve requests. @returns the active node */
async function ready(trial: Trial, token: string): Promise<TrialNode> {
  const { nodes } = trial;
  const { active, isSecondary } = await waitFor('an active node and two standbys', trial, async () => {
    const states = await Promise.all(nodes.map(async (node) => ({ node, ...(await healthOf(node)) })));
    if (states.every(isOfSecondary)) {
      for (const node of nodes) if (await isActive(node)) return { active: node, isSecondary: true };
      return undefined;
    }
    const leader = states.find(({ status }) => status === 200);
    if (!leader || states.some((state) => state !== leader && state.status !== 429)) return undefined;
    const id = leader.body.cluster_id;
    const foreign = states.find(({ body }) => (body.cluster_id ?? id) !== id)?.node;
    if (foreign) throw new StartError(`the data of ${foreign.id} in ${short(foreign.folder)} is of another cluster.`);
    return { active: leader.node, isSecondary: false };
  });
  if (isSecondary) return active;
  for (const node of nodes) {
    await waitFor(`${node.id} to serve requests`, trial, async () => {
      const { status, errors } = await node.request({ method: 'GET', path: 'auth/token/lookup-self', token });
      if (status === 403 && node === active) trial.warn(`The root token in init.json is no longer valid (${errors}).`);
      // A former primary may find out only now that it was replaced.
      return status === 200 || status === 403 || isOfSecondary(await healthOf(node));
    });
  }
  return active;
}

async function mountSecret(active: TrialNode, token: string): Promise<void> {
  const body = { type: 'kv', options: { version: '2' }, description: 'key/value secret storage' };
  const { status, errors } = await active.request({ method: 'POST', path: 'sys/mounts/secret', token, body });
  if (status === 204) return;
  // The client may have repeated a request that had succeeded.
  const mounted = await active.request({ method: 'GET', path: 'sys/mounts/secret', token });
  if (mounted.status !== 200) throw new StartError(`mounting secret/ failed: ${errors}`);
}

/** Starts the nodes, initializes a new cluster, and unseals it. @throws StartError */
export async function bringUp(trial: Trial): Promise<RunningTrial> {
  const { nodes, data, unsealKeys } = trial;
  const keysFile = join(data, 'init.json');
  const saved = readKeys(keysFile);
  mkdirSync(data, { recursive: true, mode: 0o700 });
  const withData = nodes.filter((node) => node.hasData);
  if (!saved && withData[0])
    throw new StartError(
      `${short(keysFile)} is missing, but ${short(withData[0].folder)} holds data. ${restoreAdvice(keysFile)}`,
    );
  if (saved && withData.length === 0)
    throw new StartError(
      `${short(keysFile)} holds the key of a cluster whose data is missing. Restore the node directories.\n` +
        startOverAdvice(data),
    );
  await checkPorts(nodes);
  for (const node of nodes) node.launch(nodes);
  for (const node of nodes) await waitFor(`${node.id} to listen`, trial, async () => (await sealStatus(node)).t);
  const first = nodes[0] as TrialNode;
  const keys = saved ?? (await initialize(first, keysFile));
  const shares = unsealKeys.length > 0 ? unsealKeys : keys.keys_base64;
  // Members first and together, since a leader needs a quorum; new nodes then join through them.
  const members = saved ? withData : [first];
  for (const group of [members, nodes.filter((node) => !members.includes(node))])
    await Promise.all(group.map((node) => unseal(node, trial, shares)));
  if (shares !== keys.keys_base64) {
    const former = [...(keys.former_keys_base64 ?? []), ...keys.keys_base64];
    writeKeys(keysFile, { ...keys, keys_base64: shares, former_keys_base64: former });
  }
  const active = await ready(trial, keys.root_token);
  if (!saved && trial.mountsSecret) await mountSecret(active, keys.root_token);
  return { ...trial, token: keys.root_token, active };
}
