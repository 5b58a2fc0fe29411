import { setImmediate as nextTurn } from 'node:timers/promises';
import { joinHooks } from './join-hooks.ts';

it('calls one part after the other, and none after one that fails', async () => {
  const calls: string[] = [];
  const hooks = joinHooks([
    { rolledBack: (cause) => nextTurn().then(() => void calls.push(`slow ${cause}`)) },
    {},
    { rolledBack: (cause) => void calls.push(`quick ${cause}`) },
    { rolledBack: () => Promise.reject(new Error('no disk')) },
    { rolledBack: () => void calls.push('late') },
  ]);
  await expect(hooks.rolledBack('restore')).rejects.toThrow('no disk');
  expect(calls).toEqual(['slow restore', 'quick restore']);
});

it('returns no promise unless a part does', () => {
  let calls = 0;
  const part = { sealing: () => void calls++ };
  expect(joinHooks([part, part]).sealing()).toBeUndefined();
  expect(calls).toBe(2);
});
