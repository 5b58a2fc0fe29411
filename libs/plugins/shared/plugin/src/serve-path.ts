import { askEngine, refuseUnlisted } from '@coffer/core-engine-host';
import {
  RequestError,
  badRequest,
  coerceFields,
  ignoredProtectionError,
  inputWarnings,
  mergeInputWarnings,
} from '@coffer/sdk';
import { WARNING_HEADER, formatWarningHeader } from '@coffer/kernel';
import type { Coerced, Operation, PathMatch, RequestContext, Response } from '@coffer/sdk';
import { revokeUnsent, wireSecret } from './serve-lease.ts';
import { wireLogin } from './serve-login.ts';
import { PluginError, unavailable } from './plugin.ts';
import type { WireRequest, WireResponse } from './plugin.ts';
import type { RunningEngine, Work } from './running-engine.ts';
import { requestOf } from './wire-request.ts';
import { wireResponse } from './wire-response.ts';

type Match = PathMatch<unknown>;

/** A client's request, and the path that it is for. */
export interface PathRequest {
  readonly wire: WireRequest;
  readonly match: Match;
  readonly operation: Operation;
  readonly signal: AbortSignal;
}

const WRITES: readonly Operation[] = ['create', 'update', 'patch'];

/** @throws RequestError */
function prepare(running: RunningEngine, { wire, match, operation, signal }: PathRequest): [Work, Coerced] {
  const { path, captures, relativePath } = match;
  if (wire.unauthenticated && !path.unauthenticated) throw new RequestError('permission-denied');
  // The server has authorized the path as it was sent, so another spelling could get past a policy.
  if (relativePath !== wire.path) throw badRequest(`this path must be written as "${relativePath}"`);
  const request = requestOf(wire, operation, running.setup.clock, signal);
  const caller = path.unauthenticated ? undefined : running.system.callerOf(wire);
  const fields = coerceFields(path.fields, captures, request.data, path.arbitraryFields ?? path.moreFields ?? false);
  return [{ request, relativePath, caller }, fields];
}

/** Undefined where the path has no existence check, or the request is invalid: serving it then says why. */
export async function checkExistence(running: RunningEngine, asked: PathRequest): Promise<boolean | undefined> {
  const { exists } = asked.match.path;
  if (!exists) return undefined;
  let prepared: [Work, Coerced];
  try {
    prepared = prepare(running, asked);
  } catch (error) {
    if (error instanceof RequestError) return undefined;
    throw error;
  }
  const [work, { values }] = prepared;
  return running.transact(work, async (context) => exists(running.live.engine, values, context));
}

/** Runs the handler in a transaction. @throws RequestError; what the handler throws */
export async function servePath(running: RunningEngine, asked: PathRequest): Promise<WireResponse | undefined> {
  const { live } = running;
  const { path } = asked.match;
  const isUpdate = asked.operation === 'create' || asked.operation === 'update';
  const declared = path.operations[isUpdate ? 'update' : asked.operation];
  if (!declared) throw new RequestError('unsupported-operation');
  const [work, fields] = prepare(running, asked);
  const mount = { prefix: '', paths: live.type.paths };
  const unsafe = ignoredProtectionError(path, asked.match.captures, work.request, true, mount);
  if (unsafe) throw unsafe;
  const unused = inputWarnings(path, asked.match.captures, work.request, true);
  const done = await running.transact({ ...work, isHandler: true }, async (given, own) => {
    // Another request may have written since the server's existence check.
    const isNew = isUpdate && path.exists && !(await path.exists(live.engine, fields.values, given));
    const context = isUpdate ? { ...given, operation: isNew ? ('create' as const) : ('update' as const) } : given;
    const response = await declared.handler(live.engine, fields.values, context);
    const warnsOfFields = response !== undefined || (fields.dropsInput && WRITES.includes(asked.operation));
    const warnings = [...(warnsOfFields ? fields.warnings : []), ...own];
    // Before the commit, so that a response which cannot be sent writes nothing.
    const reply = wireResponse(response, warnings);
    const issued = response && issuedBy(running, asked, response, context);
    return { response, warnings, issued, reply };
  });
  const { response, warnings, issued } = done;
  if (issued) {
    if (response?.secret && asked.signal.aborted) await revokeUnsent(running, work, response.secret);
    asked.signal.throwIfAborted();
    return {
      data: 'null',
      ...done.reply,
      ...(unused && { warnings: mergeInputWarnings(done.reply?.warnings ?? [], unused) }),
      ...issued,
    };
  }
  const { afterCommit } = response ?? {};
  const reply = afterCommit ? wireResponse(await askEngine(live, afterCommit), warnings) : done.reply;
  if (asked.operation === 'head') return response && { data: 'null', ...reply };
  if (!reply) return emptyReply(asked.operation, mergeInputWarnings(warnings, unused));
  return unused ? { ...reply, warnings: mergeInputWarnings(reply.warnings ?? [], unused) } : reply;
}

/** Any reply but a raw one has status 200, so an empty response to a write carries its warnings in the header. */
function emptyReply(operation: Operation, warnings: readonly string[]): WireResponse | undefined {
  if (warnings.length === 0 || (operation !== 'delete' && !WRITES.includes(operation))) return undefined;
  const headers = { [WARNING_HEADER]: formatWarningHeader(warnings) };
  return wireResponse({ raw: { status: 204, contentType: 'application/json', body: '', headers } }, []);
}

/** The lease or login of a response. */
function issuedBy(
  { live }: RunningEngine,
  { wire, match: { path } }: PathRequest,
  { secret, login, afterCommit }: Response,
  context: RequestContext,
): WireResponse | undefined {
  // The server learns of them only by the response, which a failure after the commit would replace.
  if (afterCommit && (secret || login)) unavailable('afterCommit with a lease or login');
  if (login) {
    if (!path.login) throw new PluginError(`path "${path.pattern}" returned a login, but does not declare login`);
    return { auth: wireLogin(login, wire, context) };
  }
  if (!secret) return undefined;
  if (path.unauthenticated) unavailable('a lease on an unauthenticated path');
  refuseUnlisted(live.type, 'secret', secret.type);
  return { secret: wireSecret(secret, context.nowMs) };
}
