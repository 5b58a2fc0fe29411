/* A restore keeps all key versions, since ciphertexts and signatures outside of the store depend on them. */
import { createHash } from 'node:crypto';
import { putMerged } from '@coffer/sdk';
import type { DifferingRecord, KeptObject } from '@coffer/sdk';
import { schedule } from './auto-rotation.ts';
import { keys } from './key.ts';
import type { Key, KeyVersion } from './key.ts';

/** A version whose public half was imported first may have got its private half since. */
const isSameVersion = (one: KeyVersion, other: KeyVersion): boolean =>
  one.publicKey === other.publicKey &&
  (one.secret === other.secret || one.secret === '' || other.secret === '') &&
  one.managedKey?.id === other.managedKey?.id;

/** No request changes these settings, or takes the right to export back. */
const couldBecome = (saved: Key, present: Key): boolean =>
  present.parameterSet === saved.parameterSet &&
  present.managedType === saved.managedType &&
  present.isConvergent === saved.isConvergent &&
  (present.isExportable || !saved.isExportable) &&
  (present.allowsPlaintextBackup || !saved.allowsPlaintextBackup);

/** Whether no version number stands for two different keys, as it does after a key was deleted and created again. */
function isSameKey(present: Key, saved: Key): boolean {
  const hasCommonVersion = Object.keys(present.versions).some((number) => saved.versions[number] !== undefined);
  // After a trim, only the settings can tell two keys apart.
  if (!hasCommonVersion && !couldBecome(saved, present)) return false;
  if (present.type !== saved.type || present.isDerived !== saved.isDerived) return false;
  return Object.entries(present.versions).every(([number, version]) => {
    const other = saved.versions[number];
    return other ? isSameVersion(version, other) : Number(number) > saved.latestVersion;
  });
}

function withVersionsOf(saved: Key, present: Key): Key {
  const versions = { ...saved.versions };
  for (const [number, version] of Object.entries(present.versions))
    if (!versions[number] || (versions[number].secret === '' && version.secret !== '')) versions[number] = version;
  return { ...saved, versions, latestVersion: Math.max(saved.latestVersion, present.latestVersion) };
}

/** The name under which a key stays if the snapshot has another key of its name. */
export function displacedName(name: string, { versions }: Key): string {
  const times = Object.values(versions).map(({ createdMs }) => createdMs);
  return `${name}-replaced-${createHash('sha256').update(times.join()).digest('hex').slice(0, 8)}`;
}

/** The snapshot's settings apply to the newer versions. A key that the snapshot lacks stays as it is. */
export async function keepKey(record: DifferingRecord): Promise<KeptObject | undefined> {
  const { name, replaced, surviving, nowMs } = record;
  const present = await keys.get(replaced, name);
  if (!present) return undefined;
  const saved = await keys.get(surviving, name);
  if (saved && !isSameKey(present, saved)) {
    keys.put(surviving, displacedName(name, present), { ...present, autoRotateSeconds: 0 });
    return { type: 'key', name: displacedName(name, present) };
  }
  const kept = saved ? withVersionsOf(saved, present) : present;
  if (!(await putMerged(record, kept))) return undefined;
  await schedule(record, surviving, name, kept, nowMs);
  return { type: 'key', name };
}
