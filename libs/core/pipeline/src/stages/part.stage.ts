import { whenReady } from '@coffer/kernel';
import type { Log, MaybePromise } from '@coffer/kernel';
import type { PartStageName, PartVerdict } from '@coffer/core-api';
import type { RequestError } from '@coffer/sdk';
import type { CoreServices } from '../node-status.ts';
import type { Run } from '../run.ts';
import type { Stage, StageContext } from '../stage.ts';
import { auditRequest } from './audit.stage.ts';

/**
 * A stage that a part of the core fills. A sealed node has no parts; a request that goes the whole way again was judged
 * before.
 */
export function ofPart(name: PartStageName): Stage {
  const run: Stage['run'] = (asked, context) => {
    const { services } = asked;
    const stage = services?.stages[name];
    if (!stage || asked.isRepeated || asked.request.slot?.again) return undefined;
    return whenReady(stage(asked), (verdict) => (verdict ? follow(asked, services, verdict, context) : undefined));
  };
  return { name, run };
}

/** @throws the refusal */
function follow(run: Run, services: CoreServices, verdict: PartVerdict, { log }: StageContext): MaybePromise<void> {
  const { refusal, recorded } = verdict;
  note(run, verdict);
  if (!refusal) return undefined;
  if (!recorded) throw refusal;
  return recordRefusal(run, services, refusal, log);
}

function note(run: Run, verdict: PartVerdict): void {
  verdict.told?.();
  if (verdict.headers) run.headers = { ...run.headers, ...verdict.headers };
}

/** Holds a login to the rate limit of the role that its handler has found. @throws the refusal */
export function limitFoundRole(run: Run, services: CoreServices, role: string): Promise<void> {
  run.roleJudged ??= Promise.resolve(services.quotas.judgeFoundRole(run, role)).then((verdict) => {
    if (verdict) note(run, verdict);
    if (verdict?.refusal) throw verdict.refusal;
  });
  return run.roleJudged;
}

/** A device that does not work must not hold up who is to be refused quickly. @throws the refusal */
async function recordRefusal(run: Run, services: CoreServices, refusal: RequestError, log: Log): Promise<void> {
  try {
    await auditRequest(run, services, refusal);
  } catch (error) {
    // A flood is refused here. The device says itself, once, that it fails.
    log.debug('a refused request could not be recorded', { requestId: run.request.id, error });
  }
  throw refusal;
}
