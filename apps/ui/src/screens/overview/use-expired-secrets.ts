import { useQuery } from '@tanstack/react-query';
import { useCapabilities } from '../../api/capabilities.ts';
import { keepsVersions, mountOf, useMounts } from '../../api/mounts.ts';
import type { Mount } from '../../api/mounts.ts';
import { nowMs } from '../../clock.ts';
import { expiryMs } from '../../secrets/expiry-text.ts';
import { useRules } from '../../secrets/granted.ts';
import { foundSecretsQuery } from './find-secrets.ts';

/** A token does not see every mount, so only a rule for any mount covers all secrets. */
const ANY_SECRET = ['*/data/*', '*/metadata/*'];

/** The search returns the dates under a rule if one of these paths can be read. None: it covers no dates. */
function readPathsOf(rule: string, mounts: readonly Mount[]): readonly string[] {
  const mount = mountOf(mounts, rule);
  if (!mount) return /^(sys|auth|identity|cubbyhole)\//.test(rule) ? [] : [rule];
  const name = rule.slice(mount.path.length).replace(/^[^/]*\//, '');
  return keepsVersions(mount) ? [`${mount.path}data/${name}`, `${mount.path}metadata/${name}`] : [];
}

interface ExpiredSecrets {
  readonly hasExpired: boolean;
  /** Every expiry date of the namespace was checked. */
  readonly isComplete: boolean;
  readonly isPending: boolean;
  readonly error: Error | null;
}

/** The search silently omits what the token may not read, so the token's rules have to show that it omits nothing. */
export function useExpiredSecrets(searchesAll: boolean): ExpiredSecrets {
  const { data, error, isPending } = useQuery(foundSecretsQuery(searchesAll));
  const { data: mounts } = useMounts();
  const { rules, prefix, isPending: isReadingRules } = useRules();
  const globs = Object.keys(rules?.glob_paths ?? {}).map((path) => path.replace(/\*?$/, '*'));
  const ofRules = [...Object.keys(rules?.exact_paths ?? {}), ...globs]
    .filter((path) => path.startsWith(prefix))
    .map((path) => readPathsOf(path.slice(prefix.length), mounts ?? []));
  const required = rules && mounts ? [ANY_SECRET, ...ofRules.filter(({ length }) => length > 0)] : undefined;
  const access = useCapabilities([...new Set(required?.flat())]);
  const readsAll = required?.every((paths) => paths.some((path) => access.mayAtOnce(path, 'read'))) === true;
  const endsMs = data?.secrets.flatMap(({ expiresAt }) => expiresAt ?? []).map((text) => expiryMs(text)) ?? [];
  return {
    hasExpired: endsMs.some((endMs = Infinity) => endMs <= nowMs()),
    isComplete: readsAll && !error && data?.isPartial === false && !endsMs.includes(undefined),
    isPending: isPending || isReadingRules || (required !== undefined && !access.known && !access.error),
    error,
  };
}
