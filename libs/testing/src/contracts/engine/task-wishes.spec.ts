import { defineTask } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';
import { openEngine } from './open-engine.ts';

describe('a task that is wanted for the same moment while it runs', () => {
  it.each([1, 2, 3])('runs again after %i such wishes', async (wishes) => {
    let runs = 0;
    const task = defineTask('work', {
      run: async (mount: MountContext, name, { dueMs }) => {
        if (++runs > 1) return;
        for (let wish = 0; wish < wishes; wish++) await mount.transact((view) => task.at(mount, view, name, dueMs));
      },
    });
    const { mount, clock } = await openEngine<MountContext>({
      help: { synopsis: 'Has a task.', description: 'One.' },
      paths: [],
      taskTypes: [task],
      create: (context) => context,
    });
    await mount.transact((view) => task.at(mount, view, 'one', clock.nowMs()));
    await clock.advance(10_000);
    expect(runs).toBe(2);
  });
});
