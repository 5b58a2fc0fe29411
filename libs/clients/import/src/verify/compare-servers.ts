import type { ApiClient } from '@coffer/api-client';
import { canonicalMountType } from '@coffer/kernel';
import { readStepUpMethods } from '../client/step-up-methods.ts';
import { SourceError } from '../source/source-error.ts';
import { AUTH_OBJECTS } from './auth-objects.ts';
import { Comparer } from './comparer.ts';
import type { Comparison } from './comparison.ts';
import { ENGINE_OBJECTS, KV2 } from './engine-objects.ts';
import { isData } from './objects.ts';
import type { Data, MountKinds } from './objects.ts';
import { Reader } from './reader.ts';
import { StepUpCheck } from './step-up-check.ts';
import {
  AUTOPILOT,
  CHILD_IDENTITY,
  IDENTITY,
  LEASES,
  POLICIES,
  SETTINGS,
  mountRules,
  stepUpMethod,
} from './system-objects.ts';

export interface CompareOptions {
  /** Objects whose paths begin with one of these are counted as ignored. */
  readonly ignore?: readonly string[];
  /** Gets the current part, and how many objects were compared in all. */
  readonly progress?: (part: string, count: number) => void;
}

const TABLES = { mounts: '', auth: 'auth/' } as const;
/** Its objects are compared as policies, leases and settings. */
const SYSTEM: MountKinds = { kinds: [] };

function kindsOf(table: keyof typeof TABLES, { type, options }: Data): MountKinds | undefined {
  const name = canonicalMountType(table === 'auth' ? 'auth' : 'secret', String(type).replace(/^ns_/, ''));
  if (table === 'auth') return AUTH_OBJECTS.get(name);
  if (name === 'kv' && isData(options) && options.version === '2') return KV2;
  if (name === 'system') return SYSTEM;
  return name === 'identity' ? IDENTITY : ENGINE_OBJECTS.get(name);
}

async function compareMounts(comparer: Comparer, namespace: string, table: keyof typeof TABLES): Promise<void> {
  const list = `${namespace}sys/${table}`;
  const part = `${namespace}${table === 'auth' ? 'auth methods' : 'secrets engines'}`;
  for (const [path, source, target] of await comparer.table(part, list, mountRules)) {
    const mount = namespace + TABLES[table] + path;
    const found = kindsOf(table, source);
    // In a mount of another type, the same paths could issue credentials.
    if (!target || kindsOf(table, target) !== found)
      comparer.fail(mount, mount, 'Coffer has no mount of this type at this path');
    else if (!found) comparer.fail(mount, mount, `there is no comparison for the type "${String(source.type)}"`);
    else {
      await comparer.compare(mount, mount, (found === IDENTITY && namespace !== '' ? CHILD_IDENTITY : found).kinds);
      if (found.unreadable !== undefined) comparer.unreadable(mount, found.unreadable);
    }
  }
}

/** @param named the methods that policies name */
async function compareStepUp(comparer: Comparer, namespace: string, named: readonly string[]): Promise<void> {
  const [part, path] = [`${namespace}step-up MFA methods`, `${namespace}sys/mfa/method`];
  const pair = await comparer.both(part, path, ({ readOptional }) => readStepUpMethods(readOptional, namespace, named));
  const [source, target] = pair ?? [];
  for (const [name, method] of source ?? []) {
    if (!method) {
      comparer.fail(part, `${path}/${name}`, 'the source lists it, but does not return it');
      continue;
    }
    await comparer.compare(part, `${namespace}sys/`, [stepUpMethod(String(method.type), name)]);
    // Coffer also lists it among the methods of login MFA, by its ID.
    for (const { id } of [method, target?.get(name) ?? method])
      comparer.allowMissing(`${namespace}identity/mfa/method/${String(id)}`);
  }
}

async function compareNamespace(comparer: Comparer, namespace: string, stepUp: StepUpCheck): Promise<void> {
  const sys = `${namespace}sys/`;
  await comparer.compare(`${namespace}policies`, sys, POLICIES);
  await compareStepUp(comparer, namespace, stepUp.namedWithin(namespace));
  await compareMounts(comparer, namespace, 'mounts');
  await compareMounts(comparer, namespace, 'auth');
  await comparer.compare(`${namespace}leases`, sys, [LEASES]);
  for (const child of await comparer.names(`${namespace}namespaces`, `${sys}namespaces`))
    await compareNamespace(comparer, namespace + child, stepUp);
}

async function describe(reader: Reader): Promise<{ readonly status: Data; readonly accessor: unknown }> {
  const { accessor } = await reader.require('auth/token/lookup-self');
  return { status: await reader.require('sys/seal-status'), accessor };
}

/**
 * Compares a running Vault or OpenBao with Coffer, object by object. It changes neither.
 *
 * @throws SourceError if the source cannot be reached or rejects the token; ApiError and ConnectionError of Coffer
 */
export async function compareServers(
  sourceClient: ApiClient,
  targetClient: ApiClient,
  options: CompareOptions = {},
): Promise<Comparison> {
  const [source, target] = [new Reader(sourceClient, 'the source'), new Reader(targetClient, 'Coffer')];
  const theirs = await describe(source);
  const ours = await describe(target);
  if (theirs.status.cluster_id !== undefined && theirs.status.cluster_id === ours.status.cluster_id)
    throw new SourceError('unreadable', 'both addresses lead to the same cluster');
  const comparer = new Comparer(source, target, options);
  // Each was created for this comparison, perhaps, and the other server need not have it.
  for (const { accessor } of [theirs, ours]) comparer.allowMissing(`auth/token/accessors/${String(accessor)}`);
  const stepUp = new StepUpCheck(target);
  const problems = (await stepUp.run()).filter(
    ({ object }) => !options.ignore?.some((prefix) => object.startsWith(prefix)),
  );
  await compareNamespace(comparer, '', stepUp);
  const hasRaft = [theirs, ours].every(({ status }) => status.storage_type === 'raft');
  await comparer.compare('settings', 'sys/', hasRaft ? [...SETTINGS, AUTOPILOT] : SETTINGS);
  await comparer.table('audit devices', 'sys/audit', () => ({ ignore: ['file_path', 'address', 'description'] }));
  return { ...comparer.result(), step_up_mfa: problems };
}
