import { effectOf } from '@coffer/core-authorizer';
import { RequestError, accessMayRemain } from '@coffer/sdk';
import type { WriteEffect } from '@coffer/sdk';
import type { ReplicationGate } from '../node-status.ts';
import type { Outcome } from '../outcome.ts';
import { isServing } from '../run.ts';
import type { CallerRun, LocatedRun } from '../run.ts';
import { payingToken } from './use.stage.ts';

const declaredEffect = ({ path, request }: LocatedRun): WriteEffect | undefined =>
  path && effectOf(path, request.operation);

const isOrdinary = (effect: WriteEffect | undefined): boolean => effect === undefined || effect === 'ordinary';

const isAccessChange = (effect: WriteEffect | undefined): boolean => !isOrdinary(effect) && effect !== 'site';

/**
 * Serves a request, and holds its response back until a secondary has what must not be lost.
 *
 * @throws RequestError as `serve`, and as the gate in strict mode
 */
export async function serveReplicated(
  run: CallerRun,
  gate: ReplicationGate,
  serve: () => Promise<Outcome>,
): Promise<Outcome> {
  const declared = declaredEffect(run);
  const spendsUse = isOrdinary(declared) && payingToken(run) !== undefined;
  admit(run, gate, spendsUse ? 'irreversible' : declared);
  let isWithdrawal = spendsUse;
  let changesAccess = isAccessChange(declared);
  run.declareEffect = (effect) => {
    gate.admit(effect);
    isWithdrawal = true;
    changesAccess ||= effect !== 'irreversible';
  };
  let outcome: Outcome;
  try {
    outcome = await serve();
  } catch (error) {
    // To a client that retries, "not found" and "already locked" acknowledge its first attempt.
    const isRemoval = declared === 'revocation' || (declared === 'withdrawal' && run.operation === 'delete');
    if (isRemoval && error instanceof RequestError && error.status !== 503) {
      const [warnings] = await Promise.all([gate.confirmServingSites?.(declared), gate.confirm('withdrawal', '')]);
      throw withWarnings(error, warnings);
    }
    throw error;
  }
  // A promoted site that has the intent of a dynamic credential, but not its lease, would remove the credential.
  const mustWait = isOrdinary(declared) && (isWithdrawal || (isServing(run) && run.effects.hasIntents));
  const response = confirmed(run, gate, mustWait ? 'withdrawal' : declared, outcome);
  const awaitsSites = changesAccess || (run.path?.awaitsServingSites === true && run.request.operation === 'update');
  return awaitsSites ? confirmedByServingSites(gate, declared, response) : response;
}

/**
 * Holds back the stored response of a request that a standby has sent again: the node that served it may have failed
 * before a secondary had the write.
 *
 * @throws RequestError as the gate in strict mode
 */
export function confirmReplayed(run: LocatedRun, gate: ReplicationGate, outcome: Outcome): Promise<Outcome> {
  const declared = declaredEffect(run);
  // What the handler declared at run time was not stored.
  const response = confirmed(run, gate, isOrdinary(declared) ? 'withdrawal' : declared, outcome);
  return confirmedByServingSites(gate, declared, response);
}

/** Warns if withdrawn access may still work in another region. */
async function confirmedByServingSites(
  gate: ReplicationGate,
  effect: WriteEffect | undefined,
  response: Promise<Outcome>,
): Promise<Outcome> {
  if (!gate.confirmServingSites) return response;
  const [warnings, [result]] = await Promise.all([gate.confirmServingSites(effect), Promise.allSettled([response])]);
  if (result.status === 'rejected') throw withWarnings(result.reason, warnings);
  const outcome = result.value;
  if (outcome.kind !== 'answered' || warnings.length === 0) return outcome;
  return { ...outcome, warnings: [...outcome.warnings, ...warnings], details: accessMayRemain(warnings) };
}

function withWarnings(error: unknown, warnings: readonly string[] = []): unknown {
  if (!(error instanceof RequestError) || error.raw || warnings.length === 0) return error;
  return new RequestError(error.code, [...error.clientTexts, ...warnings], {
    data: error.data,
    detail: error.detail,
    cause: error,
  });
}

function admit(run: CallerRun, gate: ReplicationGate, effect: WriteEffect | undefined): void {
  try {
    gate.admit(effect);
  } catch (error) {
    // The client is asked to retry, so its token keeps the use.
    run.isUseSettled = true;
    throw error;
  }
}

async function confirmed(
  { route }: LocatedRun,
  gate: ReplicationGate,
  effect: WriteEffect | undefined,
  outcome: Outcome,
): Promise<Outcome> {
  let warning: string | undefined;
  try {
    warning = await gate.confirm(effect, route?.mount.entry.uuid ?? '');
  } catch (error) {
    // It took effect here, and a retry would not return its report or unlock key again.
    const data = effect === 'revocation' && outcome.kind === 'answered' && outcome.response?.data;
    throw data && error instanceof RequestError ? new RequestError(error.code, error.clientTexts, { data }) : error;
  }
  if (warning === undefined || outcome.kind !== 'answered') return outcome;
  return { ...outcome, warnings: [...outcome.warnings, warning] };
}
