import { Secret } from '@coffer/kernel';
import { ROOT_NAMESPACE, RequestError, badRequest, withoutFinalNewline } from '@coffer/sdk';
import type { ReplicationGate } from '../node-status.ts';
import type { CallerRun, UnsealedRun } from '../run.ts';
import { isRead } from '../runs-where.ts';
import type { StageContext } from '../stage.ts';
import { unlessOpened } from './opened-path.stage.ts';

const UNCONFIRMED =
  'this DR primary may have been replaced: it serves no clients until its secondaries respond ' +
  '(require_confirmation). If no other cluster is the primary, write sys/replication/dr/resume or, without a token, ' +
  'create the file dr-resume in the Raft storage directory (path) of the active node (condition: primary-unconfirmed)';

/** An unconfirmed primary serves no login, so key holders must be able to generate a token. */
export const isAboutSite = ({ aboutNode, path, request }: UnsealedRun): boolean =>
  aboutNode || path?.onSecondary === 'serve' || request.path.startsWith('sys/generate-root');

/**
 * On a secondary: rejects all but its own paths, and takes `dr_operation_token` for the request's token. It follows
 * the read barrier, so no node serves a read once its site has been demoted.
 * A performance secondary leaves the other paths to `routeOnSecondary`.
 *
 * @throws RequestError `bad-request`; `unavailable` on a primary that awaits confirmation
 */
export function restrictSecondary(run: UnsealedRun, { node }: StageContext): void {
  const gate = node.replicationGate?.();
  if (gate?.awaitsConfirmation && !isAboutSite(run))
    throw new RequestError('unavailable', UNCONFIRMED, { retryAfterSeconds: 2 });
  if (!gate?.isSecondary) return;
  const { request } = run;
  const { operation, namespace } = request;
  const isServed = run.path?.onSecondary === 'serve' || (run.path?.onSecondary === 'serve-reads' && isRead(operation));
  if (!run.aboutNode && !(isServed && namespace.id === ROOT_NAMESPACE.id)) {
    if (!gate.performance) throw badRequest('path disabled in replication DR secondary mode');
    run.performance = gate.performance;
    return;
  }
  if (request.wrapTtlSeconds !== undefined && !run.path?.neverWrapped)
    throw badRequest('a DR secondary cannot wrap responses');
  run.onSecondary = gate;
  const { dr_operation_token: token, ...data } = request.data;
  if (typeof token === 'string' && token !== '')
    run.request = { ...request, data, token: new Secret(withoutFinalNewline(token)) };
}

/**
 * Authenticates on a secondary, by an operation token or by the copy of the primary's tokens. Writes nothing.
 *
 * @throws RequestError as `Authorizer.authenticate`
 */
export async function identifyOnSecondary(run: CallerRun, gate: ReplicationGate): Promise<void> {
  const { request, path, services } = run;
  if (path?.unauthenticated) return;
  await unlessOpened(run, async () => {
    const own = request.token && gate.operationToken(request.token);
    const token = own ?? (await services.authorizer.authenticate({ request }));
    run.isUseSettled = true;
    if (token.numUses !== 0)
      throw new RequestError('permission-denied', 'a DR secondary cannot count the uses of a token: use another one');
    run.token = token;
    run.principal = await services.authorizer.principalOf(token, request);
  });
}
