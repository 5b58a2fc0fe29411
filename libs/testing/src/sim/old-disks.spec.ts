import { createRaft } from 'raft-ts';
import type { FaultPlan, OldDiskPlan } from './fault-plan.ts';
import { alteredCore } from './planted/altered-core.ts';
import { runSchedules } from './schedule-run.ts';
import type { SimulationSetup } from './simulation.ts';

const SCHEDULES = 60;

/** Disks go back all the time, among all other faults; who notices it is replaced with the votes of the others. */
function oldDisks(plan: FaultPlan, when: OldDiskPlan['when']): FaultPlan {
  const membership = { ...plan.membership, mean: 0 };
  return {
    ...plan,
    voters: Math.max(3, plan.voters),
    membership,
    oldDisk: { mean: 800, when },
    minorityStaysDown: false,
  };
}

const spare = (plan: FaultPlan): FaultPlan => oldDisks(plan, 'spare');

/** The others may lack what a disk forgets, and leaders change all the time. */
function known(plan: FaultPlan): FaultPlan {
  const crash = { ...plan.crash, mean: 0 };
  const partition = { ...plan.partition, mean: 15_000 };
  return { ...oldDisks(plan, 'known'), crash, partition };
}

/** How many disks went back, how many nodes noticed it, and what failed. */
function run(setup: SimulationSetup): { went: number; noticed: number; failures: readonly string[] } {
  let went = 0;
  let noticed = 0;
  const trace = (line: string): void => {
    if (line.includes('goes back from')) went += 1;
    if (line.includes('notices that its disk went back')) noticed += 1;
  };
  const { failures } = runSchedules({ ...setup, trace }, 1, SCHEDULES);
  return { went, noticed, failures: failures.map(({ message }) => message) };
}

describe('disks that go back', () => {
  it('are noticed, and the cluster keeps its promises and gets well', () => {
    const { noticed, failures } = run({ createRaft, adjustPlan: spare });
    expect(failures).toEqual([]);
    expect(noticed).toBeGreaterThan(SCHEDULES / 4);
  });

  it('would leave a node behind that did not notice', async () => {
    const blind = await alteredCore([
      { file: 'outdated.ts', find: 'return heldAccordingTo(message) > core.log.lastIndex;', replace: 'return false;' },
      {
        file: 'replication.ts',
        find: 'if (core.pendingSnapshot === undefined) log.commitTo(message.commit);',
        replace: 'if (core.pendingSnapshot === undefined) log.commitTo(Math.min(message.commit, log.lastIndex));',
      },
    ]);
    const [failure] = runSchedules({ createRaft: blind, adjustPlan: spare }, 1, SCHEDULES).failures;
    expect(failure?.invariant).toBe('liveness');
  });

  it('lose nothing that others know of, though leaders change', () => {
    const { went, noticed, failures } = run({ createRaft, adjustPlan: known });
    expect(failures).toEqual([]);
    expect(noticed).toBeGreaterThan(SCHEDULES);
    expect(noticed).toBe(went);
  });

  it.each([
    [
      'if the leader alone remembered what members hold',
      'holdings.ts',
      'if (members.has(peer)) note(core, peer, index);',
      'void members;',
    ],
    [
      'if a candidate did not say it to the voters',
      'election.ts',
      'transfer, held: heldBy(core, to)',
      'transfer, held: 0',
    ],
  ])('would lose it %s', async (_, file, find, replace) => {
    const forgetful = await alteredCore([{ file, find, replace }]);
    const [failure] = runSchedules({ createRaft: forgetful, adjustPlan: known }, 1, 2 * SCHEDULES).failures;
    expect(failure?.invariant).toBe('leader completeness');
  });
});
