import { useQueries, useQuery } from '@tanstack/react-query';
import { sentenceOf } from '../../api/api-error.ts';
import { askData } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { useMounts } from '../../api/mounts.ts';
import { listPath, renewalsQuery } from '../../certificates/use-certificates.ts';
import { nowMs } from '../../clock.ts';
import { needsOfAudit, needsOfCertificates, needsOfTasks } from './needs.ts';
import type { FailingTasks, Need } from './needs.ts';
import { readIfGranted, readInRoot } from './read-if-granted.ts';

interface AuditDevice {
  readonly path: string;
  readonly type: string;
  readonly description: string;
  readonly options: Readonly<Record<string, string>>;
}

declare module '../../api/ask.ts' {
  interface Answers {
    'GET sys/audit': { readonly data: Readonly<Record<string, AuditDevice>> };
    'GET sys/tasks/failing': { readonly data: FailingTasks };
  }
}

const REFRESH_MS = 60_000;

/** A check that failed is a warning too: silence would say that all is well. */
const unchecked = (subject: string, error: Error | null): readonly Need[] =>
  error ? [{ subject, text: `could not be checked. ${sentenceOf(error)}` }] : [];

/** Warnings about audit devices, background tasks and certificates, as far as the token may read them. */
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
  const mounts = useMounts();
  const pki = (mounts.data ?? []).filter(({ type }) => type === 'pki').map(({ path }) => path);
  const { may, known } = useCapabilities(pki.map(listPath));
  const lists = useQueries({ queries: pki.filter((path) => may(listPath(path), 'list')).map(renewalsQuery) });
  return {
    warnings: [
      ...needsOfAudit(audit.data ?? null),
      ...needsOfTasks(tasks.data ?? null),
      ...needsOfCertificates(
        lists.flatMap(({ data = [] }) => data),
        nowMs(),
      ),
      ...unchecked('Audit devices', audit.error),
      ...unchecked('Rotations', tasks.error),
      ...unchecked('Certificates', [mounts, ...lists].find(({ error }) => error)?.error ?? null),
    ],
    isPending: [audit, tasks, mounts, ...lists].some(({ isPending }) => isPending) || (pki.length > 0 && !known),
  };
}
