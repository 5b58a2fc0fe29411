import { EXPIRY_KEY } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { ArrivingSecret, SecretVersion, WholeSecret } from '@coffer/sdk';
import { configOf, deletionMs, keyRecords, newKey, versionLimit } from './records.ts';
import type { KeyRecord, Kv2Config } from './records.ts';

/** A secret has the same limits as a mount. Zero or false leaves each to the mount. */
function limitsOf({ settings }: WholeSecret): Kv2Config {
  const { maxVersions, casRequired, metadataCasRequired, deleteVersionAfterSeconds } = { ...newKey(0), ...settings };
  return { maxVersions, casRequired, metadataCasRequired, deleteVersionAfterSeconds };
}

const withLimits = (secret: WholeSecret, limits: Kv2Config): WholeSecret => ({
  ...secret,
  settings: { ...secret.settings, ...limits },
});

/** An overwritten secret passes on the limits and the expiry date that the new one lacks, as it does to a write. */
function inPlaceOf(replaced: KeyRecord, secret: WholeSecret): WholeSecret {
  const own = limitsOf(secret);
  const expiry = replaced.customMetadata?.[EXPIRY_KEY];
  const customMetadata =
    expiry === undefined ? secret.customMetadata : { [EXPIRY_KEY]: expiry, ...secret.customMetadata };
  return withLimits(
    { ...secret, customMetadata },
    {
      maxVersions: own.maxVersions || replaced.maxVersions,
      casRequired: own.casRequired || replaced.casRequired,
      metadataCasRequired: own.metadataCasRequired || replaced.metadataCasRequired,
      deleteVersionAfterSeconds: own.deleteVersionAfterSeconds || replaced.deleteVersionAfterSeconds,
    },
  );
}

/**
 * Returns the `max_versions` with which a moved secret keeps as many versions as before.
 *
 * @param own the secret's limits at the destination, so far
 * @throws RequestError `permission-denied` if that exceeds the destination's limit, and the caller may not set it
 */
function movedMaxVersions(arriving: ArrivingSecret, own: Kv2Config, from: Kv2Config, to: Kv2Config): number {
  const { mount, name, secret, mayWrite } = arriving;
  const before = versionLimit(from, limitsOf(secret));
  const after = versionLimit(to, own);
  // The default is nobody's choice, so it is carried along only to save versions.
  if (from.maxVersions === 0 && secret.versions.length <= after) return own.maxVersions;
  // Of the mount's and the secret's limit, the higher one holds.
  if (before === after || before < to.maxVersions) return own.maxVersions;
  if (before > after && !mayWrite({ path: `metadata/${name}`, data: { max_versions: before } }))
    throw new RequestError(
      'permission-denied',
      `permission denied: the secret keeps its max_versions of ${String(before)}, so the move also needs to write ` +
        `that to "${mount.path()}metadata/${name}". A copy takes only the newest versions, and does not`,
    );
  return before;
}

/** What a moved secret had from its former mount, and would not get from the new one, becomes its own setting. */
function movedLimits(arriving: ArrivingSecret, own: Kv2Config, from: Kv2Config, to: Kv2Config): Kv2Config {
  const lifetimeMs = (config: Kv2Config, limits: Kv2Config): number => deletionMs(0, config, limits) || Infinity;
  const beforeMs = lifetimeMs(from, limitsOf(arriving.secret));
  return {
    maxVersions: movedMaxVersions(arriving, own, from, to),
    casRequired: own.casRequired || (from.casRequired && !to.casRequired),
    metadataCasRequired: own.metadataCasRequired || (from.metadataCasRequired && !to.metadataCasRequired),
    deleteVersionAfterSeconds: beforeMs < lifetimeMs(to, own) ? beforeMs / 1000 : own.deleteVersionAfterSeconds,
  };
}

/** Applies the destination's `delete_version_after`, as a write would. */
function withDeadline(secret: WholeSecret, config: Kv2Config, { nowMs, warn }: ArrivingSecret): WholeSecret {
  const seconds = config.deleteVersionAfterSeconds;
  const deadlineMs = nowMs + seconds * 1000;
  const outlives = ({ destroyed, deletedMs }: SecretVersion): boolean =>
    seconds > 0 && !destroyed && (deletedMs === 0 || deletedMs > deadlineMs);
  if (!secret.versions.some(outlives)) return secret;
  warn(`the destination's delete_version_after applies: versions are deleted in ${String(seconds)}s`);
  const versions = secret.versions.map((one) => (outlives(one) ? { ...one, deletedMs: deadlineMs } : one));
  return { ...secret, versions };
}

/** Applies the destination's `max_versions` to a copy. The source still has the older versions. */
function withNewestVersions(secret: WholeSecret, config: Kv2Config, { warn }: ArrivingSecret): WholeSecret {
  const limit = versionLimit(config, limitsOf(secret));
  if (secret.versions.length <= limit) return secret;
  warn(
    `secrets have more versions than the destination's max_versions of ${String(limit)}: the older ones are not copied`,
  );
  const versions = secret.versions.slice(-limit);
  return { ...secret, versions, settings: { ...secret.settings, oldestVersion: versions[0]?.version ?? 0 } };
}

/** Returns a secret that arrives as the mount stores it. A move loses neither a version nor a limit. */
export async function admit(arriving: ArrivingSecret): Promise<WholeSecret> {
  const { mount, view, name, source, kind } = arriving;
  const config = await configOf({ mount }, view);
  const replaced = await keyRecords.get(view, name);
  let secret = replaced ? inPlaceOf(replaced, arriving.secret) : arriving.secret;
  if (kind === 'copy') return withNewestVersions(withDeadline(secret, config, arriving), config, arriving);
  if (source)
    secret = withLimits(secret, movedLimits(arriving, limitsOf(secret), await configOf(source, source.view), config));
  return kind === 'rename' ? secret : withDeadline(secret, config, arriving);
}
