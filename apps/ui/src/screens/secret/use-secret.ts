import { useQuery } from '@tanstack/react-query';
import { ApiError } from '../../api/api-error.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import type { Condition } from '../../api/capabilities.ts';
import { keepsVersions } from '../../api/mounts.ts';
import {
  dataPath,
  deletedVersionOf,
  destroyPath,
  learnOutline,
  metadataPath,
  metadataQuery,
  readOutline,
  subkeysPath,
} from '../../secrets/store.ts';
import type { Metadata, Outline, Place } from '../../secrets/store.ts';

/** What is known of a secret without showing a value. */
export interface Known {
  /** Undefined: the session may not see it, or there is none. */
  readonly metadata: Metadata | undefined;
  /** Undefined: the token may not learn its keys, or only with approval or MFA. */
  readonly outline: Outline | undefined;
  readonly isPending: boolean;
  /** Why neither is known, where it is not for a lack of rights. */
  readonly error: unknown;
  readonly isMissing: boolean;
  /** The latest version, if a read has found it deleted. */
  readonly deletedVersion: number | undefined;
  readonly mayRead: boolean;
  readonly readNeeds: Condition | undefined;
  readonly mayWrite: boolean;
  readonly mayPatch: boolean;
  /** Where the latest version can be learnt without an approval or MFA. `data` reads values, so it comes last. */
  readonly headSource: 'subkeys' | 'metadata' | 'data' | undefined;
  /** A secret, where there is none yet. */
  readonly mayMake: boolean;
  /** The whole of it at once, whatever is there. */
  readonly mayReplace: boolean;
  readonly mayDelete: boolean;
  readonly mayUndelete: boolean;
  /** One version, for good. */
  readonly mayDestroy: boolean;
  /** Notes, and how many versions are kept. */
  readonly mayNote: boolean;
  /** All of it, for good. */
  readonly mayDestroyAll: boolean;
  readonly retry: () => unknown;
}

const statusOf = (error: unknown): number => (error instanceof ApiError ? error.status : 0);

export function useSecret(place: Place): Known {
  const data = dataPath(place);
  const undelete = `${place.mount.path}undelete/${place.path}`;
  const isVersioned = keepsVersions(place.mount);
  const paths = [data, metadataPath(place), subkeysPath(place), undelete, destroyPath(place)];
  const { may, mayAtOnce, requires, known } = useCapabilities(paths);
  const usesSubkeys =
    isVersioned && (may(data, 'read') ? mayAtOnce(subkeysPath(place), 'read') : may(subkeysPath(place), 'read'));
  const metadata = useQuery({
    ...metadataQuery(place),
    enabled: known && isVersioned && may(metadataPath(place), 'read'),
  });
  const outline = useQuery({
    queryKey: ['names', place.mount.path, place.path],
    queryFn: () => (usesSubkeys ? readOutline(place) : learnOutline(place)),
    enabled: usesSubkeys || mayAtOnce(data, 'read'),
    // Each read of the data counts in the audit log and in usage reports.
    refetchOnWindowFocus: usesSubkeys,
    refetchOnReconnect: usesSubkeys,
  });
  const headSource = (['subkeys', 'metadata', 'data'] as const).find((kind) =>
    mayAtOnce(`${place.mount.path}${kind}/${place.path}`, 'read'),
  );
  const deletedVersion = deletedVersionOf(outline.error);
  const errors = [metadata.error, outline.error].filter((error) => error !== null);
  return {
    metadata: metadata.data,
    outline: outline.data,
    isPending: !known || metadata.isLoading || outline.isLoading,
    error: errors.find((error) => ![403, 404].includes(statusOf(error))),
    // A deleted version has no keys, and is still there. A query keeps its last data after an error.
    isMissing:
      statusOf(metadata.error) === 404 ||
      (statusOf(outline.error) === 404 && deletedVersion === undefined && !metadata.data),
    deletedVersion,
    readNeeds: requires(data, 'read')[0],
    mayRead: may(data, 'read'),
    mayWrite: (isVersioned && may(data, 'patch')) || (may(data, 'update') && may(data, 'read')),
    mayPatch: may(data, 'patch'),
    headSource: isVersioned ? headSource : undefined,
    mayMake: may(data, 'create', 'update'),
    mayReplace: isVersioned && may(data, 'update'),
    mayDelete: isVersioned && may(data, 'delete'),
    mayUndelete: isVersioned && may(undelete, 'update'),
    mayDestroy: isVersioned && may(destroyPath(place), 'update'),
    mayNote: isVersioned && may(metadataPath(place), 'update', 'create'),
    mayDestroyAll: may(isVersioned ? metadataPath(place) : data, 'delete'),
    retry: () => Promise.all([metadata, outline].filter(({ isError }) => isError).map(({ refetch }) => refetch())),
  };
}
