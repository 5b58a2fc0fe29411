import type { MaybePromise } from '@coffer/kernel';
import type { HeldRequest } from '@coffer/core-api';
import { RequestError } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import { LIFECYCLE } from './lifecycle.ts';
import type { CoreServices } from './node-status.ts';
import { runStages } from './run-stages.ts';
import type { Passage } from './run-stages.ts';
import type { Run } from './run.ts';
import { unsealed } from './stage.ts';
import type { Stage, StageContext } from './stage.ts';
import { admit } from './stages/identify.stage.ts';
import { refuse } from './stages/refuse.ts';

/** What is left of a request's way: it was counted and brought to this node as that of its unwrapping. */
const KEPT: ReadonlySet<string> = new Set([
  'locate',
  'namespace',
  'identify',
  'fields',
  'authorize',
  'audit-request',
  'unknown',
  'serve',
  'audit-answer',
]);

/**
 * Does a request that others have approved, in the place of the one that unwrapped it. Its token and all rules are
 * judged anew: what was taken from the token meanwhile is not done.
 */
export function doReleased(run: Run, held: HeldRequest, context: StageContext): MaybePromise<Passage> {
  const { namespace, path, operation, data, wrapTtlSeconds } = held;
  const request: Request = { ...run.request, namespace, path, operation, data, wrapTtlSeconds, token: undefined };
  const identify: Stage = {
    name: 'identify',
    run: unsealed((released, services) => identifyHolder(released, services, held.saltedTokenId)),
    failed: refuse,
  };
  const kept = LIFECYCLE.filter(({ name }) => KEPT.has(name));
  const stages = kept.map((stage) => (stage.name === identify.name ? identify : stage));
  const released = { request, nowMs: run.nowMs, warnings: [], operation, authorizations: held.authorizations };
  return runStages(stages, released, context);
}

/** @throws RequestError `invalid-token`, `permission-denied` */
async function identifyHolder(run: Run, services: CoreServices, saltedId: string): Promise<void> {
  const token = await services.tokens.bySaltedId(saltedId);
  if (!token) throw new RequestError('invalid-token');
  await admit(run, await services.authorizer.authenticate({ request: run.request, token }), services);
}
