import type { MaybePromise } from '@coffer/kernel';
import type { CoreServices } from './node-status.ts';
import type { Run } from './run.ts';
import type { Stage, StageContext } from './stage.ts';
import { unsealed } from './stage.ts';
import { auditAnswer, auditFailure } from './stages/audit-answer.stage.ts';
import { auditBefore } from './stages/audit-request.stage.ts';
import { authorizeCaller } from './stages/authorize.stage.ts';
import { logInFor, mayDelegate } from './stages/delegated-login.ts';
import { auditEarlyRejection, auditUncountedRejection } from './stages/early-rejection.ts';
import { toActiveNode } from './stages/forward.stage.ts';
import { identifyCaller } from './stages/identify.stage.ts';
import { locate, refuseUnknown, refuseWriteToFolder, tryTypeFields } from './stages/locate.stage.ts';
import { refuseClosedNamespace } from './stages/namespace.stage.ts';
import { ofPart } from './stages/part.stage.ts';
import { recall } from './stages/recall.stage.ts';
import { refuse } from './stages/refuse.ts';
import { serveRequest } from './stages/serve-request.stage.ts';
import { answerWhileSealed } from './stages/sealed.stage.ts';
import { awaitState } from './stages/state.stage.ts';
import type { Step } from './step.ts';

/**
 * The way of a request, from its path to its answer: docs/lifecycle.md draws these stages and says what each can
 * answer. A stage lets the request go on, answers it, or gives it to the active node.
 */
export const LIFECYCLE: readonly Stage[] = [
  { name: 'locate', run: locate, failed: auditUncountedRejection },
  ofPart('rate-limit'),
  { name: 'sealed', run: answerWhileSealed, failed: auditEarlyRejection },
  { name: 'folder', run: refuseWriteToFolder, failed: auditEarlyRejection },
  { name: 'forward', run: toActiveNode },
  { name: 'state', run: unsealed(awaitState), failed: auditEarlyRejection },
  { name: 'recall', run: unsealed(recall), failed: auditEarlyRejection },
  { name: 'namespace', run: unsealed(refuseClosedNamespace), failed: auditEarlyRejection },
  {
    name: 'identify',
    run: unsealed(identify),
    failed: refuse,
    timedAs: 'core.fetch_acl_and_token',
    isLarge: true,
  },
  { name: 'fields', run: tryTypeFields },
  { name: 'authorize', run: unsealed(authorizeCaller), failed: refuse, timedAs: 'core.check_token', isLarge: true },
  { name: 'audit-request', run: unsealed(auditBefore) },
  { name: 'unknown', run: refuseUnknown, failed: auditFailure },
  { name: 'serve', run: unsealed(serveRequest), failed: auditFailure, isLarge: true },
  { name: 'audit-answer', run: auditAnswer },
];

/** A login that stands for the token of a request goes the whole way before it. */
function identify(run: Run, services: CoreServices, context: StageContext): MaybePromise<Step> {
  if (!mayDelegate(run)) return identifyCaller(run, services, context);
  return logInFor(run, services, LIFECYCLE, context).then((step) => step ?? identifyCaller(run, services, context));
}
