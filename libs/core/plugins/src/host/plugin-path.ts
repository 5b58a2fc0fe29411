import { coreContext } from '@coffer/core-authorizer';
import { WARNING_HEADER } from '@coffer/kernel';
import type { LockMode } from '@coffer/kernel';
import { BACKEND, ERROR_TYPES } from '@coffer/plugin-protocol';
import { RequestError, definePath } from '@coffer/sdk';
import type { PathDeclaration, RequestContext, Response } from '@coffer/sdk';
import type { Backend } from './backend.ts';
import { malformed, replyOf, requestErrorOf } from './plugin-errors.ts';
import type { Reply } from './plugin-errors.ts';
import { loginOf } from './plugin-login.ts';
import type { PluginMount } from './plugin-mount.ts';
import { clientRequest } from './plugin-request.ts';
import { responseOf } from './plugin-response.ts';
import { grantOf, issuing, keptOf } from './plugin-secret.ts';
import type { Issued } from './plugin-secret.ts';
import { accessAt } from './special-paths.ts';
import type { Access } from './special-paths.ts';

/** All paths of a plugin that need the same access. The plugin does its own routing. */
export function pluginPath(kind: 'secret' | 'auth', access: Access): PathDeclaration<PluginMount> {
  const isOpen = access === 'unauthenticated';
  const operation = {
    summary: 'Served by the plugin',
    // A read may write, too, and one process holds the plugin's locks.
    runs: 'active',
    handler: (mount: PluginMount, fields: object, context: RequestContext) =>
      handleLocked(mount, access, fields, context),
  } as const;
  return definePath('', {
    fields: {},
    help: { synopsis: 'A path of an external plugin.' },
    hidden: true,
    arbitraryFields: true,
    answerHeaders: ['location', WARNING_HEADER],
    sudo: access === 'sudo',
    unauthenticated: isOpen,
    login: isOpen && kind === 'auth',
    clientCertificates: kind === 'auth',
    ...(isOpen ? {} : { exists }),
    // `handleLocked` repeats the read for a conditional write.
    read: isOpen ? operation : { ...operation, comparedBy: true },
    head: operation,
    update: operation,
    patch: operation,
    delete: operation,
    list: operation,
    scan: operation,
  });
}

const WRITES: ReadonlySet<string> = new Set(['create', 'update', 'patch', 'delete']);

/** `unchecked`: the path has no existence check. It is always updated, never created. */
type Existence = 'present' | 'absent' | 'unchecked';

/** By the typed fields, which are one object for the life of a request. */
const existence = new WeakMap<object, Promise<Existence>>();

/** Requests that the plugin has got. A further check could find what the request itself has written. */
const sent = new WeakSet<object>();

function existenceOf(mount: PluginMount, fields: object, context: RequestContext): Promise<Existence> {
  const check = async (backend: Backend, signal: AbortSignal): Promise<Existence> => {
    const request = clientRequest(mount.context, 'create', context);
    const reply = await backend.call(BACKEND.HandleExistenceCheck, { request }, signal);
    if (reply.error?.type === ERROR_TYPES.unsupportedPath) return 'unchecked';
    if (reply.error) throw hidden(requestErrorOf(reply.error));
    if (!reply.checkFound) return 'unchecked';
    return reply.exists ? 'present' : 'absent';
  };
  let known = existence.get(fields);
  if (!known) existence.set(fields, (known = mount.useFor(context.request, check)));
  return known;
}

const exists = async (mount: PluginMount, fields: object, context: RequestContext): Promise<boolean> =>
  (await existenceOf(mount, fields, context)) !== 'absent';

/** The caller is not authorized yet, and learns only what is wrong with the request. */
const hidden = (cause: RequestError): RequestError =>
  cause.status < 500 ? cause : new RequestError('internal', "the plugin's existence check failed", { cause });

async function operationOf(
  mount: PluginMount,
  access: Access,
  fields: object,
  context: RequestContext,
): Promise<string> {
  const { operation } = context.request;
  if (operation === 'head') return 'header';
  if (operation !== 'update' && operation !== 'create') return operation;
  return access === 'unauthenticated' || (await exists(mount, fields, context)) ? 'update' : 'create';
}

/** Whether the plugin's existence check decides if the request creates or updates. */
async function dependsOnExistence(mount: PluginMount, fields: object, context: RequestContext): Promise<boolean> {
  const { operation } = context.request;
  if (operation !== 'update' && operation !== 'create') return false;
  return (await existenceOf(mount, fields, context)) !== 'unchecked';
}

/**
 * A conditional write runs alone, and so does what changes whether an entry exists. Other writes run together, since
 * some paths serve many at once.
 */
async function lockFor(mount: PluginMount, fields: object, context: RequestContext): Promise<LockMode> {
  if (context.request.operation === 'delete' || coreContext(context).conditionalWrite) return 'exclusive';
  const isCreation = (await dependsOnExistence(mount, fields, context)) && !(await exists(mount, fields, context));
  return isCreation ? 'exclusive' : 'shared';
}

/** Reads the path of a conditional write. A credential that the read generates is revoked, since nobody gets it. */
function readCompared(mount: PluginMount, context: RequestContext): Promise<Response | RequestError | undefined> {
  const reading = { ...context, request: { ...context.request, data: {} } };
  const request = clientRequest(mount.context, 'read', reading);
  return mount.useFor(context.request, async (backend, signal) => {
    const handled = await backend.call(BACKEND.HandleRequest, { request }, signal);
    let reply: Reply | undefined;
    try {
      reply = replyOf(handled, false);
    } catch (error) {
      // Some plugins report a missing object with an error, which is compared too.
      if (error instanceof RequestError && error.status < 500) return error;
      throw error;
    }
    if (!reply?.secret) return reply && responseOf(reply);
    const issued = { kept: keptOf(reply.secret, context.nowMs), path: context.relativePath, data: reply.data ?? {} };
    const intent = await issuing.record(mount.context, issued);
    intent.abandon();
    return { secret: grantOf(issued) };
  });
}

/**
 * A plugin's writes are not part of the request's transaction, so nothing conflicts if an entry comes or goes after the
 * existence check. The check is therefore repeated under the path's lock, and the write authorized by its result. A
 * conditional write compares under the same lock.
 */
async function handleLocked(
  mount: PluginMount,
  access: Access,
  fields: object,
  context: RequestContext,
): Promise<Response | undefined> {
  const needsLock = access !== 'unauthenticated' && WRITES.has(context.request.operation) && !sent.has(fields);
  if (!needsLock) return handle(mount, access, fields, context);
  const { confirmWrite, conditionalWrite } = coreContext(context);
  const mode = await lockFor(mount, fields, context);
  // Plugins often ignore case and a trailing slash, so such paths share a lock.
  const key = context.relativePath.toLowerCase().replace(/\/$/, '');
  return mount.locks.run(
    key,
    async () => {
      if (await dependsOnExistence(mount, fields, context)) {
        existence.delete(fields);
        await confirmWrite?.();
      }
      if (conditionalWrite) await conditionalWrite.checkPluginRead(await readCompared(mount, context));
      return handle(mount, access, fields, context);
    },
    mode,
  );
}

interface Handled {
  readonly reply: Reply | undefined;
  readonly issued?: Issued;
  /** Of the mount, before the plugin got the request. */
  readonly revision: string;
}

async function handle(
  mount: PluginMount,
  access: Access,
  fields: object,
  context: RequestContext,
): Promise<Response | undefined> {
  const { relativePath: path } = context;
  const operation = await operationOf(mount, access, fields, context);
  const revises = access !== 'unauthenticated' && WRITES.has(operation) && mount.entry.table === 'auth';
  // Only the plugin knows which of its writes rotates a restored credential.
  const intent = { ...issuing, onlyCreates: !(revises && mount.isRestored) };
  const { reply, issued, revision } = await mount.use((backend) =>
    // The transaction around this handler may run again; `outside` then has the first result.
    context.outside(intent, async (begin, signal): Promise<Handled> => {
      // Another version may have started since the request was authorized.
      if (accessAt(mount.entry.external, path) !== access)
        throw new RequestError('unavailable', `the plugin of ${mount.context.path()} has just changed; try again`);
      const request = clientRequest(mount.context, operation, context);
      sent.add(fields);
      const { revision } = mount;
      const call = () => backend.call(BACKEND.HandleRequest, { request }, signal);
      const handled = await (revises ? mount.revising(call) : call());
      const reply = replyOf(handled, access === 'unauthenticated');
      if (!reply?.secret) return { reply, revision };
      const issued = { kept: keptOf(reply.secret, context.nowMs), path, data: reply.data ?? {} };
      // `begin` stores nothing for a request that has ended, and the secret exists all the same.
      if (signal.aborted) (await issuing.record(mount.context, issued)).abandon();
      await begin(issued);
      return { reply, issued, revision };
    }),
  );
  if (!reply || isEmptyList(operation, reply)) return undefined;
  const wrapTtlSeconds = reply.wrapInfo?.ttlSeconds ?? 0;
  if (wrapTtlSeconds > 0) coreContext(context).wrapResponse?.(wrapTtlSeconds);
  const response = responseOf(reply);
  if (issued) return { ...response, secret: grantOf(issued) };
  if (!reply.auth) return response;
  if (mount.entry.table !== 'auth' || access !== 'unauthenticated') throw malformed('only a login can return a token');
  return { ...response, login: loginOf(mount, reply.auth, revision, context) };
}

function isEmptyList(operation: string, { data, warnings }: Reply): boolean {
  if ((operation !== 'list' && operation !== 'scan') || warnings.length > 0) return false;
  const { keys, http_status_code: status } = data ?? {};
  return status === undefined && (!Array.isArray(keys) || keys.length === 0);
}
