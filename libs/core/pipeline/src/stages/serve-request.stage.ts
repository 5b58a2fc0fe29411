import { assert, whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { isApproved } from '@coffer/core-api';
import { describeHelp } from '@coffer/core-system';
import { confirmLead } from '../assumed-lead.ts';
import type { CoreServices } from '../node-status.ts';
import type { Outcome } from '../outcome.ts';
import type { Run } from '../run.ts';
import type { StageContext } from '../stage.ts';
import type { Step } from '../step.ts';
import { isRecorded } from './audit.stage.ts';
import { hold } from './hold.stage.ts';
import { judgedAtItsEnd } from './judged-body.ts';
import { asBefore } from './recall.stage.ts';
import { serveLogin } from './lockout.stage.ts';
import { guardLongResponse } from './long-response.ts';
import { serve } from './serve.stage.ts';
import { forOneUse } from './use.stage.ts';

/** Serves the request. Where audit devices record it, its client gets the answer after them. @throws as the handler */
export function serveRequest(run: Run, services: CoreServices, context: StageContext): MaybePromise<Step> {
  const served = serveAsAsked(run, services, context);
  if (!isRecorded(run, services)) return served;
  return whenReady(served, (outcome) => {
    run.outcome = outcome;
    return undefined;
  });
}

function serveAsAsked(run: Run, services: CoreServices, context: StageContext): MaybePromise<Outcome> {
  if (run.assumedLead && !isOneTransaction(run))
    return whenReady(confirmLead(run), () => serveAsAsked(run, services, context));
  if (run.receipt?.former) return asBefore(run.receipt.former);
  if (run.request.operation === 'help') return help(run);
  if (run.path?.login) return serveLogin(run, services);
  const { controlGroup } = run.decision ?? {};
  if (controlGroup && !isApproved(controlGroup, run.authorizations ?? []))
    return forOneUse(run, services, () => hold(run, services, controlGroup));
  const { bodyStream } = run.request;
  if (bodyStream) run.request = { ...run.request, bodyStream: judgedAtItsEnd(run, services, bodyStream) };
  return forOneUse(run, services, () =>
    whenReady(serve(run, services), (outcome) => guardLongResponse(run, services, context, outcome)),
  );
}

/** Whether the handler's transaction is all that the request does. */
function isOneTransaction({ receipt, request, decision, token }: Run): boolean {
  return !receipt?.former && request.operation !== 'help' && !decision?.controlGroup && !token?.numUses;
}

/** Comes from the declarations; no handler runs. */
function help({ route }: Run): Outcome {
  assert(route !== undefined, 'a request without a route was refused');
  return { kind: 'answered', response: describeHelp(route), warnings: [], mountType: route.mount.entry.type };
}
