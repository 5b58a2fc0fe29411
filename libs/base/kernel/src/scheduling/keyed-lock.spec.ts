import { setImmediate } from 'node:timers/promises';
import { KeyedLock } from './keyed-lock.ts';
import type { LockMode } from './keyed-lock.ts';

it('grants shared locks together, exclusive ones alone, and all in order', async () => {
  const locks = new KeyedLock();
  const running = new Map<string, () => void>();
  const start = (name: string, mode: LockMode, key = 'a'): void =>
    void locks.run(key, () => new Promise<void>((resolve) => running.set(name, resolve)), mode);
  const after = async (...names: string[]): Promise<string[]> => {
    for (const name of names) {
      running.get(name)?.();
      running.delete(name);
    }
    await setImmediate();
    return [...running.keys()].sort();
  };
  start('first', 'shared');
  start('second', 'shared');
  start('alone', 'exclusive');
  start('last', 'shared');
  start('other', 'exclusive', 'b');
  expect(await after()).toEqual(['first', 'other', 'second']);
  expect(await after('first', 'other')).toEqual(['second']);
  expect(await after('second')).toEqual(['alone']);
  expect(await after('alone')).toEqual(['last']);
});

it('releases the lock of a holder that fails', async () => {
  const locks = new KeyedLock();
  const failing = locks.run('a', () => Promise.reject(new Error('failed')));
  const next = locks.run('a', () => Promise.resolve('served'));
  await expect(failing).rejects.toThrow('failed');
  expect(await next).toBe('served');
});
