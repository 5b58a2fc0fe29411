import type { Metadata } from './store.ts';

/** What a mount keeps if neither it nor the secret sets `max_versions`. */
const DEFAULT_LIMIT = 10;

type Versions = Pick<Metadata, 'current_version' | 'max_versions' | 'versions'>;

/** The versions that the next write removes for good, oldest first. @param mountLimit the mount's `max_versions` */
function droppedVersions(metadata: Versions, mountLimit: number): readonly number[] {
  const limit = Math.max(metadata.max_versions, mountLimit) || DEFAULT_LIMIT;
  return Object.entries(metadata.versions)
    .filter(([version, { destroyed }]) => !destroyed && Number(version) <= metadata.current_version + 1 - limit)
    .map(([version]) => Number(version));
}

/** Says what the next write costs. @param mountLimit undefined if the user may not read the mount's settings */
export function droppedVersionsText(metadata: Versions, mountLimit: number | undefined): string {
  // A mount that keeps one version leaves the decision to the secret's own limit, so no other setting drops more.
  const dropped = droppedVersions(metadata, mountLimit ?? 1);
  const [oldest] = dropped;
  if (oldest === undefined) return 'Nothing is lost.';
  if (mountLimit === undefined)
    return `If the secret has as many versions as its mount keeps, version ${String(oldest)} is dropped permanently.`;
  const named = dropped.length === 1 ? `version ${String(oldest)} is` : `versions ${dropped.join(', ')} are`;
  return `The secret has reached its limit of versions, so ${named} dropped permanently.`;
}
