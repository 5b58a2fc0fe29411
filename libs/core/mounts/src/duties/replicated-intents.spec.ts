import { silentLog, systemClock } from '@coffer/kernel';
import { world } from '../mounts-world.fixture.ts';
import { MountIntents } from './mount-intents.ts';

it('an intent is admitted, stored and replicated before its effect may begin', async () => {
  const { store, transactor } = world();
  const stored = () => store.keys({ from: '', to: '~' }).length;
  const counts: Record<string, number> = {};
  const effects = {
    hasPause: () => false,
    probeSecondary: () => Promise.resolve(true),
    admit: () => void (counts.admit = stored()),
    confirm() {
      counts.confirm = stored();
      return Promise.reject(new Error('unconfirmed'));
    },
  };
  const clock = { ...systemClock, after: () => () => undefined };
  const deps = { uuid: 'u', barrier: store, transactor, clock, log: silentLog };
  await expect(new MountIntents({ ...deps, effects }).record('user', {})).rejects.toThrow('unconfirmed');
  expect(counts).toEqual({ admit: 0, confirm: 1 });
});
