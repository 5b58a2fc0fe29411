import { ApiError } from '../../api/api-error.ts';
import { keepsVersions } from '../../api/mounts.ts';
import type { SecretStore } from '../../secrets/save-draft.ts';
import { absent } from '../../secrets/secret-draft.ts';
import type { Snapshot } from '../../secrets/secret-draft.ts';
import {
  FOR_DISPLAY,
  deletedVersionOf,
  isGone,
  overwriteSecret,
  readMetadata,
  readOutline,
  readVersion,
  sendPatch,
  writeSecret,
} from '../../secrets/store.ts';
import type { Metadata, Place } from '../../secrets/store.ts';
import type { Known } from './use-secret.ts';

async function orAbsent(read: Promise<Snapshot>): Promise<Snapshot> {
  try {
    return await read;
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return absent(deletedVersionOf(error) ?? 0, error.etag);
    throw error;
  }
}

/** The latest state of a secret, as far as its metadata tells. */
export function headOf({ current_version: version, versions }: Metadata): Snapshot {
  const info = versions[version];
  return info && !isGone(info) ? { exists: true, version, writtenAt: info.created_time } : absent(version);
}

/** Reads a version, by default the latest, with its values. @throws ApiError */
export const readSnapshot = (place: Place, version = 0): Promise<Snapshot> =>
  orAbsent(
    readVersion(place, version, FOR_DISPLAY).then((found) => ({
      ...found,
      exists: true,
      names: Object.keys(found.values),
    })),
  );

function headReader(place: Place, { headSource }: Known): SecretStore['readHead'] {
  if (headSource === 'subkeys') return () => orAbsent(readOutline(place).then((found) => ({ ...found, exists: true })));
  if (headSource === 'data') return () => readSnapshot(place);
  // The ETag of missing metadata is for writes of the metadata, not of the data.
  return headSource && (async () => ({ ...(await orAbsent(readMetadata(place).then(headOf))), etag: undefined }));
}

/** A secret as the user's policies let them read and write it. */
export function storeOf(place: Place, secret: Known): SecretStore {
  const isVersioned = keepsVersions(place.mount);
  return {
    readHead: headReader(place, secret),
    read: secret.mayRead ? (version) => readSnapshot(place, version) : undefined,
    patch: isVersioned && secret.mayPatch ? (patch, patched) => sendPatch(place, patch, patched) : undefined,
    write: async (json, replaced) => {
      if (isVersioned) return writeSecret(place, json, replaced);
      await overwriteSecret(place, json, replaced.etag);
      return 0;
    },
  };
}
