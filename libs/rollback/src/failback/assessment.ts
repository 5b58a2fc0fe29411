import { isDeepStrictEqual } from 'node:util';
import { parseFrozen } from '@coffer/core-records';
import { inTurns } from '../comparison/in-turns.ts';
import { PresentState } from '../comparison/present-state.ts';
import type { ShownObject } from '../comparison/present-state.ts';
import type { RollbackDeps } from '../rollback-deps.ts';
import { Exposure } from './exposure.ts';
import { commandOf } from './finding.ts';
import type { Finding } from './finding.ts';
import { progressKey } from './stored-report.ts';
import type { Progress, StoredObject } from './stored-report.ts';

const ATTRIBUTED_MAX = 100;
const UNKNOWN_MAX = 20;
const OBTAINED = 'Credentials that were obtained with it after the failover may still work: the commands end them.';
const UNKNOWN =
  'It is unknown whether it was used to obtain what is listed. End that on the primary, with the commands where ' +
  'there are any. Or check the audit log there with "coffer incident report", and dismiss this object.';

function withFindings(shown: ShownObject, { repeat }: StoredObject, findings: readonly Finding[]): ShownObject {
  if (findings.length === 0) return shown;
  const attributed = findings.filter(({ isAttributed }) => isAttributed);
  const unknown = findings.filter(({ isAttributed }) => !isAttributed);
  const accessors = attributed.flatMap(({ accessor }) => accessor ?? []);
  const revocations = attributed.slice(0, ATTRIBUTED_MAX).flatMap(({ requests }) => requests);
  const listed = unknown.slice(0, UNKNOWN_MAX);
  return {
    ...shown,
    status: 'changed',
    details: {
      ...shown.details,
      ...(accessors.length > 0 && {
        token_count: accessors.length,
        token_accessors: accessors.slice(0, ATTRIBUTED_MAX),
      }),
      ...(listed.length > 0 && { unknown: listed.map(({ text }) => text) }),
      commands: [...revocations, ...listed.flatMap(({ requests }) => requests)].map(commandOf),
    },
    remedy: `It is withdrawn again. ${listed.length > 0 ? UNKNOWN : OBTAINED}`,
    // Without `repeat`, it is not proven that anybody meant to end this access.
    ...(repeat && { revocations }),
  };
}

export interface Assessment {
  readonly objects: readonly ShownObject[];
  /** What differs from the stored progress, by storage key. */
  readonly progress: readonly (readonly [string, Progress | undefined])[];
}

/**
 * A withdrawal is not resolved while a credential may work that it would have prevented.
 *
 * @param primaryNowMs dates a withdrawal and decides expiry. It returns undefined if the primary's time is unknown.
 */
export async function assess(
  deps: RollbackDeps,
  stored: readonly StoredObject[],
  primaryNowMs?: () => number | undefined,
): Promise<Assessment> {
  const state = await PresentState.of(deps);
  // Only what has expired on both sites has ended.
  const expiredByMs = Math.min(deps.clock.nowMs(), primaryNowMs?.() ?? 0);
  // All of them first: what is read afterwards then has all that they obtained.
  const statuses = await Array.fromAsync(inTurns(stored), async (object) => {
    const before = (await deps.barrier.getParsed(progressKey(object.id), parseFrozen)) as Progress | undefined;
    // Without the primary's time, what an earlier read found to be expired stays so.
    const shown = await state.show(object, expiredByMs || (before?.withdrawnMs ?? 0));
    return { object, before, shown };
  });
  const nowMs = primaryNowMs?.();
  const exposure = new Exposure(deps, state, expiredByMs);
  const objects: ShownObject[] = [];
  const progress: [string, Progress | undefined][] = [];
  for await (const { object, before, shown } of inTurns(statuses)) {
    const found = shown.status === 'resolved' ? await exposure.of(object, before, nowMs) : undefined;
    objects.push(withFindings(shown, object, found?.findings ?? []));
    if (!isDeepStrictEqual(before && { ...before }, found?.progress && { ...found.progress }))
      progress.push([progressKey(object.id), found?.progress]);
  }
  return { objects, progress };
}
