/* Check-and-set for any object: a read returns an ETag, and a write with it fails if that read would now differ. */
import { createHmac } from 'node:crypto';
import { permits } from '@coffer/core-authorizer';
import { equalInConstantTime, forEachSharing, jsonChunks, usingThenWipe } from '@coffer/kernel';
import { DETAILS_HEADER, RequestError, badRequest, coerceFields, volatileProperties, wantsDetails } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { ErrorWithEtag } from '../outcome.ts';
import type { Answered } from '../outcome.ts';
import type { ServingRun } from '../run.ts';
import { isRead, runsWhere } from '../runs-where.ts';
import { comparedReader, rehearseRead } from './rehearsed-read.ts';

/** Not `If-Match`: proxies rewrite standard ETags, and Vault's clients retry its status 412. */
export const IF_MATCH_HEADER = 'x-coffer-if-match';

const ETAG = /^[\w-]{43}$/;
const KEY_BYTES = 32;
const CHANGED = 'the object has changed since it was read, so nothing was written: read it again';

/** What a read returns or throws. */
export type ReadResult = Response | RequestError | undefined;

/** The data of a read, without the properties that change by themselves. */
function comparedData({ path }: ServingRun, data: Response['data']): Response['data'] {
  const volatile = volatileProperties(path.operations.read?.response?.data);
  if (!data || volatile.length === 0) return data;
  return Object.fromEntries(Object.entries(data).filter(([name]) => !volatile.includes(name)));
}

/**
 * It is keyed and bound to the path, so that a client that may only write cannot test guesses. It covers the response
 * and not the stored record, so that it reveals nothing of a field that reads omit, such as a password.
 */
async function etagOf(run: ServingRun, result: ReadResult): Promise<string> {
  const { services, route, request } = run;
  const response: (Pick<Response, 'data' | 'revision'> & { readonly status?: number }) | undefined =
    result instanceof RequestError ? { status: result.status, data: { errors: result.clientTexts } } : result;
  const data = comparedData(run, response?.data);
  const secret = services.barrier.derive('etag', KEY_BYTES, services.barrier.derivationVersion());
  const hmac = usingThenWipe(secret.reveal(), (key) => createHmac('sha256', key));
  const place = [request.namespace.id, route.mount.entry.uuid, route.relativePath];
  if (response?.revision) place.push(response.revision);
  const content = jsonChunks([...place, response?.status ?? 200, data ?? null], '');
  await forEachSharing(content, (chunk) => void hmac.update(chunk));
  return hmac.digest('base64url');
}

/** Whether the request asks for an ETag, and a write to its path could repeat it. */
export function wantsEtag(run: ServingRun): boolean {
  const { request, path } = run;
  if (!wantsDetails(request) || request.operation !== 'read' || Object.keys(request.data).length > 0) return false;
  const { update, patch, delete: remove } = path.operations;
  return (update ?? patch ?? remove) !== undefined && comparedReader(run) !== undefined;
}

/** Some paths report a missing object with one of these errors. */
const ABSENCE_CODES: ReadonlySet<string> = new Set(['not-found', 'bad-request']);

/** Whether the same read would have the same result for as long as nobody writes. */
function isComparable(result: ReadResult): boolean {
  if (result instanceof RequestError) return ABSENCE_CODES.has(result.code) && !result.raw;
  const isCredential = Boolean(result?.secret ?? result?.lease?.id);
  return !isCredential && !result?.raw && !result?.wrapInfo && !result?.afterCommit;
}

/** Serves a read that `wantsEtag`. @throws as `serve` */
export async function withEtag(run: ServingRun, serve: (run: ServingRun) => Promise<Answered>): Promise<Answered> {
  let outcome: Answered;
  try {
    outcome = await serve(run);
  } catch (error) {
    if (!(error instanceof RequestError) || !isComparable(error)) throw error;
    throw new ErrorWithEtag(error, await etagOf(run, error));
  }
  if (!isComparable(outcome.response)) return outcome;
  return { ...outcome, etag: await etagOf(run, outcome.response) };
}

/** A read that a conditional write repeats, with the ETag that it had. */
interface Comparison {
  readonly run: ServingRun;
  readonly read: ServingRun['declared']['handler'];
  readonly etag: string;
}

const invalidHeader = (reason: string): RequestError => badRequest(`X-Coffer-If-Match: ${reason}`);
const UNSUPPORTED = 'supported only for a write to a path whose read returns X-Coffer-ETag';

/** The read that returned the ETag had no parameters. */
function asRead(run: ServingRun): ServingRun {
  const { request, path, route } = run;
  return {
    ...run,
    request: { ...request, operation: 'read', data: {}, headers: { ...request.headers, [DETAILS_HEADER]: 'true' } },
    fields: coerceFields(path.fields, route.captures, {}, false).values,
  };
}

/** The same request at another path of its mount. @throws RequestError `bad-request` */
function atPath(run: ServingRun, relativePath: string): ServingRun {
  const { request, services } = run;
  const { mount } = run.route;
  const route = services.router.route(request.namespace, mount.prefix + relativePath);
  if (route?.mount !== mount || !route.path) throw invalidHeader(`there is no object at ${relativePath}`);
  return { ...run, route, path: route.path, request: { ...request, path: route.spelledPath } };
}

/** @throws RequestError `bad-request` */
function comparisonsOf(run: ServingRun): readonly Comparison[] {
  const header = run.request.headers[IF_MATCH_HEADER];
  const etags = typeof header === 'string' ? header.split(',').map((etag) => etag.trim()) : [''];
  if (!etags.every((etag) => ETAG.test(etag)))
    throw invalidHeader('expected the value of the X-Coffer-ETag header of a read');
  if (isRead(run.operation) || runsWhere(run.declared.runs, run.operation) === 'local')
    throw invalidHeader(UNSUPPORTED);
  const paths = run.declared.comparedPaths?.(run.fields);
  const count = paths?.length ?? 1;
  if (etags.length !== count)
    throw invalidHeader(count === 1 ? 'expected one ETag' : `expected ${String(count)} ETags, one for each object`);
  return etags.map((etag, index) => {
    const path = paths?.[index];
    const compared = path === undefined ? run : atPath(run, path);
    const read = comparedReader(compared);
    if (!read) throw invalidHeader(UNSUPPORTED);
    return { run: asRead(compared), read, etag };
  });
}

/** @throws RequestError `bad-request` with `cas-mismatch` */
async function requireUnchanged({ run, etag }: Comparison, current: ReadResult): Promise<void> {
  const isSame = isComparable(current) && equalInConstantTime(await etagOf(run, current), etag);
  if (!isSame) throw new RequestError('bad-request', CHANGED, { detail: { type: 'cas-mismatch' } });
}

/** A plugin's read may have effects, so only a caller who could send that read may cause it. */
function requireComparableByPlugin(run: ServingRun): void {
  const { request, decision, verifiedMfa } = run;
  if (decision?.effect === 'conditional')
    throw invalidHeader(
      'a write to an external plugin cannot be conditional if it needs approval: use "coffer write" instead',
    );
  if (!permits(run, { namespace: request.namespace, path: request.path, operation: 'read', verifiedMfa }))
    throw invalidHeader('a conditional write to an external plugin needs read on its path');
}

/** A write with `X-Coffer-If-Match`. */
export class ConditionalWrite {
  readonly #comparisons: readonly Comparison[];
  /** A plugin's storage is outside the request's transaction. Its host compares instead, under the path's lock. */
  readonly #isToPlugin: boolean;
  #isReading = false;

  /** @throws RequestError `bad-request` for an invalid header, or a request that it cannot apply to */
  constructor(run: ServingRun) {
    this.#comparisons = comparisonsOf(run);
    this.#isToPlugin = run.route.mount.entry.external !== undefined;
    if (this.#isToPlugin) requireComparableByPlugin(run);
  }

  /** In the transaction that writes, or that holds the write for approval. @throws RequestError `bad-request` */
  async check(tx: Transaction): Promise<void> {
    // The read may start a transaction of its own.
    if (this.#isReading || this.#isToPlugin) return;
    this.#isReading = true;
    try {
      for (const comparison of this.#comparisons) {
        const current = await rehearseRead(comparison.run, tx, comparison.read);
        await requireUnchanged(comparison, current);
      }
    } finally {
      this.#isReading = false;
    }
  }

  /** Checks what an external plugin has just read at the write's path. @throws RequestError `bad-request` */
  async checkPluginRead(current: ReadResult): Promise<void> {
    for (const comparison of this.#comparisons) await requireUnchanged(comparison, current);
  }
}
