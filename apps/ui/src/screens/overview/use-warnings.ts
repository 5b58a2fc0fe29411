import { useQuery } from '@tanstack/react-query';
import { ApiError, sentenceOf } from '../../api/api-error.ts';
import { askData } from '../../api/ask.ts';
import { namespace } from '../../api/namespace.ts';
import { useWaiting } from '../../approvals/use-waiting.ts';
import { nowMs } from '../../clock.ts';
import type { Condition } from '../../conditions/use-conditions.ts';
import { ADMIN_PATHS } from '../admin/paths.ts';
import { syncPausedQuery } from '../admin/sync-status.ts';
import { EXPOSED } from '../incident/incident-api.ts';
import { needsOfCertificates, needsOfQuotas } from './needs.ts';
import type { Need } from './needs.ts';
import { readIfGranted } from './read-if-granted.ts';
import { useEndingCertificates } from './use-ending-certificates.ts';
import { useExpiredSecrets } from './use-expired-secrets.ts';

const EXPOSED_NEED: Need = {
  subject: 'A leaked token',
  text: 'has read secrets that were not replaced since. They are listed below.',
};
const SYNC_NEED: Need = { subject: 'Secrets sync', text: 'is paused.', link: { label: 'View sync', to: '/sync' } };

/** A check that failed is a warning too: silence would say that all is well. */
export const unchecked = (subject: string, error: unknown): readonly Need[] =>
  error ? [{ subject, text: `could not be checked. ${sentenceOf(error)}` }] : [];

/** A denied check is skipped, and has not failed. */
const unlessDenied = (error: Error | null): Error | null =>
  error instanceof ApiError && error.status === 403 ? null : error;

interface Warnings {
  readonly warnings: readonly Need[];
  /** What the token may not check. */
  readonly skipped: readonly string[];
  readonly isPending: boolean;
}

/** Warnings that no condition or production check covers, as far as the token may read them. */
export function useWarnings(searchesAll: boolean, conditions: readonly Condition[]): Warnings {
  const exposed = useQuery({
    queryKey: ['exposed', 'any'],
    queryFn: ({ client, signal }) =>
      readIfGranted(client, `${EXPOSED}/`, ['list', 'sudo'], () =>
        askData('LIST sys/incidents/exposed', { limit: 1 }, { signal }),
      ),
    staleTime: 0,
  });
  const quotas = useQuery({
    queryKey: ['quotas', 'usage', 'if granted'],
    // The root namespace has no tenant quota.
    queryFn: ({ client, signal }) =>
      namespace() === ''
        ? null
        : readIfGranted(client, ADMIN_PATHS.tenantUsage, ['read'], () =>
            askData('GET sys/quotas/usage', {}, { signal }),
          ),
  });
  const sync = useQuery(syncPausedQuery);
  const reviews = useWaiting();
  const secrets = useExpiredSecrets(searchesAll);
  const pki = useEndingCertificates();
  return {
    skipped: [
      ...(exposed.data === null ? ['exposed secrets'] : []),
      ...(sync.data === null ? ['whether sync is paused'] : []),
      ...(secrets.isComplete || secrets.isPending ? [] : ['the expiry of some secrets']),
      ...(reviews.toReview || reviews.isPending ? [] : ['requests to review']),
      ...(pki.isComplete || pki.isPending
        ? []
        : [pki.checked.length > 0 ? 'certificates of other mounts' : 'certificates']),
    ],
    warnings: [
      ...(exposed.data?.keys.length ? [EXPOSED_NEED] : []),
      ...(sync.data && !conditions.some(({ code }) => code === 'sync-paused') ? [SYNC_NEED] : []),
      ...(quotas.data ? needsOfQuotas(quotas.data) : []),
      ...needsOfCertificates(pki.certificates, nowMs()),
      ...(secrets.hasExpired ? [{ subject: 'Expired secrets', text: 'are listed below.' }] : []),
      ...(reviews.toReview?.length ? [{ subject: 'Requests to review', text: 'are listed below.' }] : []),
      ...unchecked('Exposed secrets', exposed.error),
      ...unchecked('Secrets sync', sync.error),
      ...unchecked('Quotas', quotas.error),
      ...unchecked('Certificates', pki.error),
      ...unchecked('Expiry dates of secrets', unlessDenied(secrets.error)),
      ...unchecked('Requests to review', unlessDenied(reviews.error)),
    ],
    isPending: [sync, exposed, quotas, pki, secrets, reviews].some(({ isPending }) => isPending),
  };
}
