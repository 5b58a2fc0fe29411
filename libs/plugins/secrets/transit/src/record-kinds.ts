import { CONFIGURATION, keepPresent, lostAccessRecord, lostVersions, settingsAt } from '@coffer/sdk';
import type { LostObject, LostRecord, RecordKinds } from '@coffer/sdk';
import { displacedName, keepKey } from './keys/kept-key.ts';
import { keys } from './keys/key.ts';
import type { Key } from './keys/key.ts';

const RECOVER =
  'Only the saved snapshot has these versions, and the new primary gives their numbers to other keys. Restore the ' +
  'snapshot into an isolated cluster, back the key up there, and restore it here under another name. Decrypt with ' +
  'that one what this key rejects, and encrypt it again. Rotate this key if the rotation had a reason.';

const DISPLACED =
  'The snapshot has another key of this name. Decrypt with the key in kept_as what this one rejects, and encrypt it ' +
  'again.';

const settingsOf = (key: Key): Readonly<Record<string, unknown>> => ({
  min_decryption_version: key.minDecryptionVersion,
  min_encryption_version: key.minEncryptionVersion,
  min_available_version: key.minAvailableVersion,
  deletion_allowed: key.allowsDeletion,
  soft_deleted: key.isSoftDeleted,
  auto_rotate_period: key.autoRotateSeconds,
});

async function lostKey(record: LostRecord): Promise<readonly LostObject[]> {
  const [replaced, surviving] = await lostVersions<Key>(record);
  const object = lostAccessRecord('key')(record);
  if (!replaced) return [object];
  const lost = Object.entries(replaced.versions)
    .filter(([number, { secret, publicKey }]) => {
      const other = surviving?.versions[number];
      return other?.secret !== secret || other.publicKey !== publicKey;
    })
    .map(([number]) => Number(number));
  const settings = Object.entries(settingsOf(replaced)).filter(
    ([name, value]) => surviving && settingsOf(surviving)[name] !== value,
  );
  const changed = { ...object, details: Object.fromEntries(settings) };
  if (lost.length === 0) return [changed];
  const change = surviving ? 'rotated' : 'created';
  const keptAs = displacedName(record.name, replaced);
  const isKept = (await record.surviving.getJson(keys.key(keptAs))) !== undefined;
  // A managed key and a public key have their secret elsewhere.
  const isOnlyCopy = lost.some((number) => replaced.versions[number]?.secret !== '');
  const outcome = isKept
    ? { impact: 'external' as const, details: { lost_versions: lost, kept_as: keptAs }, remedy: DISPLACED }
    : { impact: 'key' as const, details: { lost_versions: lost }, remedy: RECOVER, isOnlyCopy };
  const versions: LostObject = { ...object, change, ...outcome };
  return settings.length > 0 ? [changed, versions] : [versions];
}

/** See `EngineType.records`. */
export const records: RecordKinds = {
  config: { ...CONFIGURATION, exportedAt: ['config', 'cache-config'] },
  [keys.prefix]: {
    keep: keepKey,
    describe: lostKey,
    search: settingsAt('keys/'),
    isKeyMaterial: true,
    exportedAt: ['keys/'],
  },
  'wrapping-key': { keep: keepPresent, exportedAt: [] },
};
