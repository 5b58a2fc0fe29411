/* Check-and-set for any object: a read returns an ETag, and a write with it fails if that read would now differ. */
import { createHmac } from 'node:crypto';
import { formatAllows } from '@coffer/core-records';
import { equalInConstantTime, forEachSharing, jsonChunks, usingThenWipe } from '@coffer/kernel';
import { DETAILS_HEADER, RequestError, badRequest, coerceFields, volatileProperties, wantsDetails } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { Answered } from '../outcome.ts';
import type { ServingRun } from '../run.ts';
import { isRead, runsWhere } from '../runs-where.ts';
import { plainReader, rehearseRead } from './rehearsed-read.ts';

/** Not `If-Match`: proxies rewrite standard ETags, and Vault's clients retry its status 412. */
export const IF_MATCH_HEADER = 'x-coffer-if-match';

const ETAG = /^[\w-]{43}$/;
const KEY_BYTES = 32;
const CHANGED = 'the object has changed since it was read, so nothing was written: read it again';

/** The data of a read, without the properties that change by themselves. */
async function comparedData({ services, path }: ServingRun, data: Response['data']): Promise<Response['data']> {
  const volatile = volatileProperties(path.operations.read?.response?.data);
  if (!data || volatile.length === 0 || !(await formatAllows(services.barrier, 'stableEtags'))) return data;
  return Object.fromEntries(Object.entries(data).filter(([name]) => !volatile.includes(name)));
}

/**
 * It is keyed and bound to the path, so that a client that may only write cannot test guesses. It covers the response
 * and not the stored record, so that it reveals nothing of a field that reads omit, such as a password.
 */
async function etagOf(run: ServingRun, response: Response | undefined): Promise<string> {
  const { services, route, request } = run;
  const data = await comparedData(run, response?.data);
  const secret = services.barrier.derive('etag', KEY_BYTES, services.barrier.derivationVersion());
  const hmac = usingThenWipe(secret.reveal(), (key) => createHmac('sha256', key));
  const place = [request.namespace.id, route.mount.entry.uuid, route.relativePath];
  if (response?.revision) place.push(response.revision);
  const content = jsonChunks([...place, response?.status ?? 200, data ?? null], '');
  await forEachSharing(content, (chunk) => void hmac.update(chunk));
  return hmac.digest('base64url');
}

/** The handler that a write repeats the read with; undefined if the path has none. */
function comparedReader(run: ServingRun): ServingRun['declared']['handler'] | undefined {
  const { read } = run.path.operations;
  return read?.comparedBy === true ? read.handler : (read?.comparedBy ?? plainReader(run));
}

/** Whether the request asks for an ETag, and a write to its path could repeat it. */
export function wantsEtag(run: ServingRun): boolean {
  const { request, path } = run;
  if (!wantsDetails(request) || request.operation !== 'read' || Object.keys(request.data).length > 0) return false;
  const { update, patch, delete: remove } = path.operations;
  return (update ?? patch ?? remove) !== undefined && comparedReader(run) !== undefined;
}

const isComparable = (response: Response | undefined): boolean =>
  !response?.raw && !response?.wrapInfo && !response?.afterCommit;

/** For a read that `wantsEtag`. */
export async function withEtag(run: ServingRun, outcome: Answered): Promise<Answered> {
  if (!isComparable(outcome.response)) return outcome;
  // An older node may be the leader by the time of the write, and would reject it.
  if (!plainReader(run) && !(await formatAllows(run.services.barrier, 'stableEtags'))) return outcome;
  return { ...outcome, etag: await etagOf(run, outcome.response) };
}

/** A write with `X-Coffer-If-Match`. */
export class ConditionalWrite {
  readonly #run: ServingRun;
  readonly #etag: string;
  readonly #read: ServingRun['declared']['handler'];
  #isReading = false;

  /** @throws RequestError `bad-request` for an invalid header, or a request that it cannot apply to */
  constructor(run: ServingRun) {
    const etag = run.request.headers[IF_MATCH_HEADER];
    if (typeof etag !== 'string' || !ETAG.test(etag))
      throw badRequest('X-Coffer-If-Match: expected the value of the X-Coffer-ETag header of a read');
    const read = comparedReader(run);
    if (!read || isRead(run.operation) || runsWhere(run.declared.runs, run.operation) === 'local')
      throw badRequest('X-Coffer-If-Match: supported only for a write to a path whose read returns X-Coffer-ETag');
    this.#run = run;
    this.#etag = etag;
    this.#read = read;
  }

  /** In the transaction that writes, or that holds the write for approval. @throws RequestError `bad-request` */
  async check(tx: Transaction): Promise<void> {
    // The read may start a transaction of its own.
    if (this.#isReading) return;
    this.#isReading = true;
    const current = await rehearseRead(this.#asRead(), tx, this.#read).finally(() => (this.#isReading = false));
    const isSame =
      !(current instanceof RequestError) &&
      isComparable(current) &&
      equalInConstantTime(await etagOf(this.#run, current), this.#etag);
    if (!isSame) throw new RequestError('bad-request', CHANGED, { detail: { type: 'cas-mismatch' } });
  }

  /** The read that returned the ETag had no parameters. */
  #asRead(): ServingRun {
    const { request, path, route } = this.#run;
    return {
      ...this.#run,
      request: { ...request, operation: 'read', data: {}, headers: { ...request.headers, [DETAILS_HEADER]: 'true' } },
      fields: coerceFields(path.fields, route.captures, {}, false).values,
    };
  }
}
