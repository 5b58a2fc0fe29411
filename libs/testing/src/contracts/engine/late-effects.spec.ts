import { badRequest, defineIntent, definePath, defineTask } from '@coffer/sdk';
import type { EngineType, MountContext } from '@coffer/sdk';
import { openEngine } from './open-engine.ts';

describe('an effect that may come to be late', () => {
  /** One whose path fails with the error; tells when it was undone, in milliseconds after the first time. */
  async function undoneAfter(error: Error, latestMs: number | undefined): Promise<readonly number[]> {
    const undone: number[] = [];
    const effect = defineIntent('effect', {
      undo: () => void undone.push(engine.clock.nowMs()),
      ...(latestMs === undefined ? {} : { latestMs }),
    });
    const path = definePath('effects', {
      fields: {},
      help: { synopsis: 'Has one.' },
      update: {
        summary: 'Have one',
        handler: (_: null, _fields, { outside }): Promise<undefined> =>
          outside(effect, async (begin) => {
            await begin({});
            throw error;
          }),
      },
    });
    const type: EngineType<null> = {
      help: { synopsis: 'Has effects.', description: 'All.' },
      paths: [path],
      intentTypes: [effect],
      create: () => null,
    };
    const engine = await openEngine(type);
    await expect(engine.update('effects')).rejects.toThrow(error.message);
    for (let seconds = 0; seconds < 30; seconds++) await engine.clock.advance(1000);
    await engine.close();
    return undone.map((atMs) => atMs - (undone[0] ?? 0));
  }

  it('is undone again at its latest where nobody knows what became of it', async () => {
    const [first, second, ...more] = await undoneAfter(new Error('no answer'), 20_000);
    expect([first, more]).toEqual([0, []]);
    expect(second).toBeGreaterThanOrEqual(20_000);
    expect(second).toBeLessThan(22_000);
  });

  it('is undone again where a task says that it may still happen', async () => {
    let undone = 0;
    const effect = defineIntent('effect', { undo: () => void undone++, latestMs: 20_000 });
    const task = defineTask('work', {
      run: async (mount: MountContext) => (await effect.record(mount, {})).abandon({ mayStillHappen: true }),
    });
    const engine = await openEngine<MountContext>({
      help: { synopsis: 'Has effects.', description: 'All.' },
      paths: [],
      intentTypes: [effect],
      taskTypes: [task],
      create: (mount) => mount,
    });
    await engine.mount.transact((view) => task.at(engine.mount, view, 'one', 0));
    await engine.clock.advance(10_000);
    expect(undone).toBe(1);
    await engine.clock.advance(20_000);
    expect(undone).toBe(2);
  });

  it('is undone once where it was refused, and where its kind is never late', async () => {
    expect(await undoneAfter(badRequest('no'), 20_000)).toEqual([0]);
    expect(await undoneAfter(new Error('no answer'), undefined)).toEqual([0]);
  });
});
