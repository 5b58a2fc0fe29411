import type { Random } from '@coffer/kernel';
import type { BuiltInMount, MountEntry } from '@coffer/core-api';
import type { EngineType, NamespaceRef } from '@coffer/sdk';
import { NO_TUNING } from './mount-record.ts';
import { changedTuning } from './mount-rules.ts';

type Place = Pick<MountEntry, 'table' | 'namespace' | 'path' | 'type'>;

/** The entry of a new mount, with ids of its own. */
export function newEntry(
  random: Random,
  { table, namespace, path, type }: Place,
  rest: Omit<MountEntry, keyof Place | 'uuid' | 'accessor' | 'tainted'> &
    Partial<Pick<MountEntry, 'accessor' | 'uuid'>>,
): MountEntry {
  const suffix = Buffer.from(random.bytes(4)).toString('hex');
  return Object.freeze({
    table,
    namespace: { id: namespace.id, path: namespace.path },
    path,
    type,
    uuid: random.uuid(),
    // Paths such as sys/locked-users take an accessor as one segment.
    accessor: `${table === 'auth' ? 'auth_' : ''}${type.replaceAll('/', '-')}_${suffix}`,
    tainted: false,
    ...rest,
  });
}

/** The same for a mount that each namespace has. */
export function newBuiltIn(random: Random, namespace: NamespaceRef, builtIn: BuiltInMount): MountEntry {
  const { table, path, type, description, local = false, sealWrap = false, tuning = {} } = builtIn;
  return newEntry(
    random,
    { table, namespace, path, type },
    {
      description,
      options: {},
      local,
      sealWrap,
      externalEntropyAccess: false,
      pluginVersion: '',
      tuning: changedTuning(NO_TUNING, tuning),
    },
  );
}

/** Whether an engine does anything that nobody asks it for, or connections are made another way for it. */
export function hasWork(type: EngineType | undefined): boolean {
  if (!type) return false;
  const { periodic, start, taskTypes = [], intentTypes = [], paths } = type;
  if (periodic || start || taskTypes.length + intentTypes.length > 0) return true;
  return paths.some(({ clientCertificates }) => clientCertificates);
}
