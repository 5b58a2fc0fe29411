import { ApiClient } from '@coffer/api-client';
import { parseEntry } from './audit-entry.ts';
import type { AuditEntry } from './audit-entry.ts';
import { AuditFindings } from './audit-findings.ts';
import type { AuditEvaluation } from './audit-findings.ts';
import { linesOf } from './audit-lines.ts';
import { Evaluations } from './evaluations.ts';

/** Requests that wait for their response entry, which tells whether Vault has the path. */
const PENDING_MAX = 10_000;
const BATCH_SIZE = 500;

const OPERATIONS = ['read', 'head', 'create', 'update', 'patch', 'delete', 'list', 'scan'];

/** One entry for each request, also where the log has only its request or only its response. */
async function* requestsOf(log: AsyncIterable<Uint8Array>, findings: AuditFindings): AsyncGenerator<AuditEntry> {
  const pending = new Map<string, AuditEntry>();
  let number = 0;
  for await (const line of linesOf(log)) {
    number++;
    if (typeof line === 'string' && line.trim() === '') continue;
    const entry = typeof line === 'string' ? parseEntry(line) : line;
    if (entry instanceof Error) {
      findings.damaged(number, entry.message);
      continue;
    }
    // Vault writes it to a device that is being enabled.
    if (entry.path === 'sys/audit/test' && entry.address === undefined) continue;
    const earlier = pending.get(entry.id);
    pending.delete(entry.id);
    if (entry.isResponse) yield earlier ? { ...earlier, isUnsupported: entry.isUnsupported } : entry;
    else {
      if (earlier) yield earlier;
      pending.set(entry.id, entry);
    }
    if (pending.size < PENDING_MAX) continue;
    for (const [id, oldest] of pending.entries().take(PENDING_MAX / 2)) {
      pending.delete(id);
      yield oldest;
    }
  }
  yield* pending.values();
}

/**
 * Evaluates each request of Vault's audit log against Coffer's policies, identities and mounts. None is executed. The
 * memory that it takes does not grow with the log.
 *
 * @param log JSON lines, which may be compressed with gzip
 * @param progress gets the number of requests so far
 * @throws ApiError and ConnectionError of Coffer, and what `log` throws
 */
export async function evaluateAuditLog(
  log: AsyncIterable<Uint8Array>,
  client: ApiClient,
  progress?: (count: number) => void,
): Promise<AuditEvaluation> {
  const evaluations = new Evaluations(new ApiClient({ ...client.settings, namespace: undefined, wrapTtl: undefined }));
  const findings = new AuditFindings();
  const batch: AuditEntry[] = [];
  const evaluate = async (): Promise<void> => {
    for (const [entry, evaluation] of await evaluations.of(batch.splice(0))) findings.add(entry, evaluation);
  };
  let count = 0;
  for await (const entry of requestsOf(log, findings)) {
    count++;
    progress?.(count);
    // Path help is for people, and the other operations are Vault's own, such as the revocation of a lease.
    if (entry.outcome === 'no-token' || !OPERATIONS.includes(entry.operation)) findings.skip();
    else if (batch.push(entry) === BATCH_SIZE) await evaluate();
  }
  await evaluate();
  return findings.result();
}
