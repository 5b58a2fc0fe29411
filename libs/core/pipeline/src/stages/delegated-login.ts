import { Secret } from '@coffer/kernel';
import { askEngine, headersFor } from '@coffer/core-engine-host';
import { ReadOnlyMountView } from '@coffer/core-records';
import type { LiveMount } from '@coffer/core-api';
import { NOT_IN_PATHS, RequestError } from '@coffer/sdk';
import type { DelegatedLogin, OffLoop, Request } from '@coffer/sdk';
import type { CoreServices } from '../node-status.ts';
import { newRun } from '../run.ts';
import type { CallerRun, Run } from '../run.ts';
import type { Forward, Passage } from '../stage.ts';

/**
 * Whether the path of a request without a token may have a login done in its place. Not for an operation that it lacks:
 * any link makes a browser send a read, and the login of a read goes on when its client has hung up.
 */
export const mayDelegate = ({ path, declared, request }: CallerRun): boolean =>
  path?.delegatedLogin !== undefined && !path.unauthenticated && declared !== undefined && request.token === undefined;

/**
 * Does the login that the path makes of a request (`PathTraits.delegatedLogin`), and gives the request its token. The
 * login passes all stages as a request of its own: it is limited, locked out and recorded like any other.
 *
 * @returns where the active node has to do it
 * @throws RequestError: the path's refusal; what the login fails with where that is not for its client's mistake
 */
export async function logInFor(
  run: CallerRun,
  runLifecycle: (login: Run) => Promise<Passage>,
): Promise<Forward | undefined> {
  const { request, route, path, nowMs, services } = run;
  if (!route || route.mount.unavailable !== undefined) return undefined;
  const { mount, captures } = route;
  const view = new ReadOnlyMountView(services.barrier, mount.storagePrefix);
  const seen = { ...request, slot: undefined, headers: headersFor(request, mount, path) };
  const client = { connection: request.connection, signal: request.signal, hasToken: false };
  const offLoop: OffLoop = (work, ...args) => services.offLoop.run(work, args, client);
  const { clock, log } = mount.context;
  const wish = await askEngine(mount, () =>
    path?.delegatedLogin?.(view, captures, seen, { clock, log, nowMs, offLoop }),
  );
  if (!wish) return undefined;
  const login = newRun(loginRequest(request, mount, wish, services), nowMs);
  const passage = await runLifecycle(login);
  if (passage.kind === 'forward') return passage;
  // A quota that refuses the login says when to come again.
  if (passage.kind === 'failure' && login.headers) run.headers = { ...run.headers, ...login.headers };
  const token = tokenOf(passage, wish);
  run.request = { ...request, token };
  run.delegatedState = wish.state;
  return undefined;
}

/** @throws RequestError unless it is a login, at a method that the mount may use */
function loginRequest(request: Request, { entry }: LiveMount, wish: DelegatedLogin, { router }: CoreServices): Request {
  const method = router.byAccessor(wish.accessor);
  if (
    !entry.tuning.delegatedAuthAccessors?.includes(wish.accessor) ||
    method?.entry.namespace.id !== entry.namespace.id
  )
    throw new RequestError(
      'permission-denied',
      "cannot delegate the login: the auth method must be in the mount's namespace and in its " +
        'delegated_auth_accessors',
    );
  // The client has chosen a part of it, which no gateway has looked at.
  const path = method.prefix + wish.path;
  const isPlain = !NOT_IN_PATHS.test(path) && !/\/\.{0,2}(\/|$)/.test(path);
  const route = isPlain ? router.route(request.namespace, path) : undefined;
  if (route?.mount !== method || !route.path?.login) throw wish.refusal;
  const unasked = { rawBody: undefined, bodyStream: undefined, wrapTtlSeconds: undefined, slot: undefined };
  const { clientCertificates } = wish;
  const connection = clientCertificates ? { ...request.connection, clientCertificates } : request.connection;
  // As a trial, since a token that is stored would outlive the request.
  return { ...request, ...unasked, connection, operation: 'update', path, data: wish.data, isTrial: true };
}

/** Statuses by which a login refuses its client. */
const REFUSALS: ReadonlySet<number> = new Set([400, 401, 403, 404]);

/** @throws as `logInFor` */
function tokenOf(passage: Passage, { refusal }: DelegatedLogin): Secret<string> {
  if (passage.kind === 'failure' || passage.kind === 'failed') {
    const { error } = passage;
    throw error instanceof RequestError && REFUSALS.has(error.status) ? refusal : error;
  }
  // A login that waits for a second factor has none.
  const auth = passage.kind === 'answered' ? passage.auth : undefined;
  if (!auth) throw refusal;
  if (auth.tokenType !== 'batch')
    throw new RequestError(
      'permission-denied',
      'the delegated login returned a service token: expected token_type=batch',
    );
  return new Secret(auth.clientToken);
}
