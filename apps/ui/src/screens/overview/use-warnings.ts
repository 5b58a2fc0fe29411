import { useQueries, useQuery } from '@tanstack/react-query';
import { sentenceOf } from '../../api/api-error.ts';
import { askData } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { useMounts } from '../../api/mounts.ts';
import { listPath, renewalsQuery } from '../../certificates/use-certificates.ts';
import { nowMs } from '../../clock.ts';
import { EXPOSED } from '../incident/incident-api.ts';
import { needsOfAudit, needsOfCertificates, needsOfTasks } from './needs.ts';
import type { FailingTasks, Need } from './needs.ts';
import { readIfGranted, readInRoot } from './read-if-granted.ts';

declare module '../../api/ask.ts' {
  interface Answers {
    'GET sys/tasks/failing': { readonly data: FailingTasks };
  }
}

const REFRESH_MS = 60_000;
const EXPOSED_NEED: Need = {
  subject: 'A leaked token',
  text: 'has read secrets that were not replaced since. They are listed below.',
};

/** A check that failed is a warning too: silence would say that all is well. */
const unchecked = (subject: string, error: Error | null): readonly Need[] =>
  error ? [{ subject, text: `could not be checked. ${sentenceOf(error)}` }] : [];

/** Warnings about exposed secrets, audit devices, tasks and certificates, as far as the token may read them. */
export function useWarnings(): { readonly warnings: readonly Need[]; readonly isPending: boolean } {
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
  const { may, known } = useCapabilities(pki.map(listPath));
  const lists = useQueries({ queries: pki.filter((path) => may(listPath(path), 'list')).map(renewalsQuery) });
  return {
    warnings: [
      ...(exposed.data?.keys.length ? [EXPOSED_NEED] : []),
      ...needsOfAudit(audit.data ?? null),
      ...needsOfTasks(tasks.data ?? null),
      ...needsOfCertificates(
        lists.flatMap(({ data = [] }) => data),
        nowMs(),
      ),
      ...unchecked('Exposed secrets', exposed.error),
      ...unchecked('Audit devices', audit.error),
      ...unchecked('Rotations', tasks.error),
      ...unchecked('Certificates', [mounts, ...lists].find(({ error }) => error)?.error ?? null),
    ],
    isPending:
      [audit, tasks, exposed, mounts, ...lists].some(({ isPending }) => isPending) || (pki.length > 0 && !known),
  };
}
