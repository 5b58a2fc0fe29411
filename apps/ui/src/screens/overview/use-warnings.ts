import { useQueries, useQuery } from '@tanstack/react-query';
import { sentenceOf } from '../../api/api-error.ts';
import { askData } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { useMounts } from '../../api/mounts.ts';
import { namespace } from '../../api/namespace.ts';
import { authoritiesQuery } from '../../certificates/authorities.ts';
import { listPath, renewalsQuery } from '../../certificates/use-certificates.ts';
import { nowMs } from '../../clock.ts';
import { EXPOSED } from '../incident/incident-api.ts';
import { needsOfAudit, needsOfAuthorities, needsOfCertificates, needsOfTasks } from './needs.ts';
import type { Need } from './needs.ts';
import { readIfGranted, readInRoot } from './read-if-granted.ts';

const REFRESH_MS = 60_000;
const EXPOSED_NEED: Need = {
  subject: 'A leaked token',
  text: 'has read secrets that were not replaced since. They are listed below.',
};

/** A check that failed is a warning too: silence would say that all is well. */
const unchecked = (subject: string, error: Error | null): readonly Need[] =>
  error ? [{ subject, text: `could not be checked. ${sentenceOf(error)}` }] : [];

/** A token does not see every mount, so only a rule for any mount shows that all certificates were checked. */
const ANY_MOUNT = '*/';

interface Warnings {
  readonly warnings: readonly Need[];
  /** What the token may not check. */
  readonly skipped: readonly string[];
  readonly isPending: boolean;
}

/** Warnings about exposed secrets, audit devices, tasks and certificates, as far as the token may read them. */
export function useWarnings(): Warnings {
  const audit = useQuery({
    queryKey: ['overview', 'audit devices'],
    queryFn: ({ client, signal }) =>
      readInRoot(client, 'sys/audit', ['read', 'sudo'], async () =>
        Object.keys(await askData('GET sys/audit', {}, { signal })),
      ),
    refetchInterval: REFRESH_MS,
  });
  const tasks = useQuery({
    queryKey: ['overview', 'failing tasks'],
    queryFn: ({ client, signal }) =>
      readIfGranted(client, 'sys/tasks/failing', ['read'], () => askData('GET sys/tasks/failing', {}, { signal })),
    refetchInterval: REFRESH_MS,
  });
  const exposed = useQuery({
    queryKey: ['exposed', 'any'],
    queryFn: ({ client, signal }) =>
      readIfGranted(client, `${EXPOSED}/`, ['list', 'sudo'], () =>
        askData('LIST sys/incidents/exposed', { limit: 1 }, { signal }),
      ),
    staleTime: 0,
  });
  const mounts = useMounts();
  const pki = (mounts.data ?? []).filter(({ type }) => type === 'pki').map(({ path }) => path);
  const { may, known, error } = useCapabilities([ANY_MOUNT, ...pki].map(listPath));
  const lists = useQueries({ queries: pki.filter((path) => may(listPath(path), 'list')).map(renewalsQuery) });
  // The issuers of a mount are public.
  const issuers = useQueries({ queries: pki.map(authoritiesQuery) });
  const authorities = issuers.flatMap(({ data = [] }) => data);
  const certificates = lists
    .flatMap(({ data = [] }) => data)
    .filter(({ serial }) => !authorities.some((authority) => authority.serial === serial));
  const seesAll = [ANY_MOUNT, ...pki].every((path) => may(listPath(path), 'list'));
  return {
    skipped: [
      ...(exposed.data === null ? ['exposed secrets'] : []),
      ...(audit.data === null && namespace() === '' ? ['audit devices'] : []),
      ...(tasks.data === null ? ['rotations'] : []),
      ...(seesAll || !(known || error) ? [] : [lists.length > 0 ? 'certificates of other mounts' : 'certificates']),
    ],
    warnings: [
      ...(exposed.data?.keys.length ? [EXPOSED_NEED] : []),
      ...needsOfAudit(audit.data ?? null),
      ...needsOfTasks(tasks.data ?? null),
      ...needsOfAuthorities(authorities, nowMs()),
      ...needsOfCertificates(certificates, nowMs()),
      ...unchecked('Exposed secrets', exposed.error),
      ...unchecked('Audit devices', audit.error),
      ...unchecked('Rotations', tasks.error),
      ...unchecked('Certificates', [mounts, ...lists, ...issuers].find((query) => query.error)?.error ?? null),
    ],
    isPending:
      [audit, tasks, exposed, mounts, ...lists, ...issuers].some(({ isPending }) => isPending) || !(known || error),
  };
}
