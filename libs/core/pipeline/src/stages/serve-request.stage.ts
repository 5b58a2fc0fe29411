import { pauseOf, warningOf } from '@coffer/core-records';
import { askEngine } from '@coffer/core-engine-host';
import type { Route } from '@coffer/core-api';
import { describeHelp } from '@coffer/core-system';
import { assert } from '@coffer/kernel';
import type { Request } from '@coffer/sdk';
import type { Outcome } from '../outcome.ts';
import type { CallerRun, ServingRun } from '../run.ts';
import { ConditionalWrite, IF_MATCH_HEADER, wantsEtag, withEtag } from '../serve/conditional-write.ts';
import { inspectorOf } from '../serve/inspector.ts';
import type { StageContext } from '../stage.ts';
import { hold } from './hold.stage.ts';
import { requireHandler } from './locate.stage.ts';
import { serveLogin } from './lockout.stage.ts';
import { guardLongResponse } from './long-response.ts';
import { serveDuringPause } from './pause.stage.ts';
import { reauthorizedAtEnd } from './reauthorize.ts';
import { asBefore } from './recall.stage.ts';
import { serve } from './serve.stage.ts';
import { forOneUse } from './use.stage.ts';

/** Serves an authorized request. @throws as `requireHandler`, and as the handler */
export async function serveRequest(authorized: CallerRun, context: StageContext): Promise<Outcome> {
  if (authorized.request.operation === 'help' && authorized.route) return help(authorized.route, authorized.request);
  const run = requireHandler(authorized);
  if (run.leadership.isPending && !isOneTransaction(run)) await run.leadership.confirm();
  if (run.idempotency.previous) return asBefore(run.idempotency.previous);
  run.idempotency.checkQuota(run);
  if (IF_MATCH_HEADER in run.request.headers) run.conditionalWrite = new ConditionalWrite(run);
  if (run.path.login) return serveLogin(run);
  if (run.decision?.effect === 'conditional') {
    const { controlGroup, mfaMethods } = run.decision;
    assert(controlGroup !== undefined && mfaMethods.length === 0, 'MFA is validated before a request is served');
    return forOneUse(run, () => hold(run, controlGroup));
  }
  if (run.path.checksOtherPaths) run.inspector = inspectorOf(run);
  const { bodyStream } = run.request;
  if (bodyStream) run.request = { ...run.request, bodyStream: reauthorizedAtEnd(run, bodyStream) };
  const work = (): Promise<Outcome> =>
    (wantsEtag(run) ? withEtag(run, serve) : serve(run)).then((outcome) => guardLongResponse(run, context, outcome));
  const kind = run.path.work;
  const isAffected = kind && (pauseOf(context.node, kind) ?? warningOf(context.node, kind));
  return forOneUse(run, isAffected ? () => serveDuringPause(context.node, kind, work) : work);
}

/** Whether the handler's transaction is all that the request does. */
function isOneTransaction({ idempotency, decision, authorizations, token }: ServingRun): boolean {
  return !idempotency.previous && decision?.effect !== 'conditional' && !authorizations && !token?.numUses;
}

/** Comes from the declarations, or from an external plugin; no handler runs. */
async function help(route: Route, request: Request): Promise<Outcome> {
  const { mount, relativePath } = route;
  const { external } = mount.type;
  const response = external
    ? await askEngine(mount, () => external.help(mount.engine, relativePath, request))
    : describeHelp(route);
  return { kind: 'answered', response, warnings: [], events: [], mountType: mount.entry.type };
}
