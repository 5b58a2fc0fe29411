import type { ApiClient } from '@coffer/api-client';
import { PatientClient } from '../client/patient-client.ts';
import type { AuditEntry } from './audit-entry.ts';
import { AuditFindings } from './audit-findings.ts';
import type { AuditEvaluation } from './audit-findings.ts';
import { Evaluations } from './evaluations.ts';
import { ImportedEntities } from './imported-entities.ts';
import { recordsOf } from './log-records.ts';
import { Reader } from './reader.ts';
import { StepUpCheck } from './step-up-check.ts';
import { entriesIn } from './unwrap-entries.ts';

/** Requests that wait for their response entry, which tells whether Vault has the path. */
const PENDING_MAX = 10_000;
const BATCH_SIZE = 500;

const OPERATIONS = ['read', 'head', 'create', 'update', 'patch', 'delete', 'list', 'scan'];

/** The import reads a running source this way. */
const isOfImport = ({ path, operation, policies }: AuditEntry): boolean =>
  /^sys\/raw(\/|$)/.test(path) && ['read', 'list'].includes(operation) && policies.includes('root');

async function* entriesOf(log: AsyncIterable<Uint8Array>, findings: AuditFindings): AsyncGenerator<AuditEntry> {
  for await (const { line, text } of recordsOf(log)) {
    const entries = text instanceof Error ? [text] : entriesIn(text);
    if (entries.length === 0) findings.otherLine();
    for (const entry of entries)
      if (entry instanceof Error) findings.damaged(line, entry.message);
      else yield entry;
  }
}

/** A device's log begins with the response that enabled it. Every log has one, so its options are not checked. */
const withoutOwnDevice = (response: AuditEntry): AuditEntry =>
  response.path.startsWith('sys/audit/') ? { ...response, data: {} } : response;

/** One entry for each request, also where the log has only its request or only its response. */
async function* requestsOf(log: AsyncIterable<Uint8Array>, findings: AuditFindings): AsyncGenerator<AuditEntry> {
  const pending = new Map<string, AuditEntry>();
  for await (const entry of entriesOf(log, findings)) {
    // Vault writes it to a device that is being enabled.
    if (entry.path === 'sys/audit/test' && entry.address === undefined) continue;
    const earlier = pending.get(entry.id);
    pending.delete(entry.id);
    const { isUnsupported, hasFailed, hasUnlimitedToken } = entry;
    if (entry.isResponse)
      yield earlier ? { ...earlier, isUnsupported, hasFailed, hasUnlimitedToken } : withoutOwnDevice(entry);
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
 * Evaluates each request of Vault's audit log against Coffer's policies, identities, mounts and checks of parameters.
 * None is executed. The memory that it takes does not grow with the log.
 *
 * @param log see `recordsOf` and `entriesIn` for its formats
 * @param progress gets the number of requests so far
 * @throws ApiError and ConnectionError of Coffer, and what `log` throws
 */
export async function evaluateAuditLog(
  log: AsyncIterable<Uint8Array>,
  client: ApiClient,
  progress?: (count: number) => void,
): Promise<AuditEvaluation> {
  const evaluations = new Evaluations(new PatientClient(client, { namespace: undefined, wrapTtl: undefined }));
  const reader = new Reader(client, 'Coffer');
  const entities = new ImportedEntities(reader);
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
    if (entry.outcome === 'no-token' || !OPERATIONS.includes(entry.operation) || isOfImport(entry)) findings.skip();
    else batch.push({ ...entry, entityId: await entities.idOf(entry.entityId) });
    if (batch.length === BATCH_SIZE) await evaluate();
  }
  await evaluate();
  return { ...findings.result(), step_up_mfa: await new StepUpCheck(reader).run() };
}
