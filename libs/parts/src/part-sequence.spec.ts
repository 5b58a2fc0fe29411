import { silentLog } from '@coffer/kernel';
import { PartSequence } from './part-sequence.ts';
import type { NamedPart } from './part-sequence.ts';

/** Three parts that note what happens to them; `broken` names a step that fails, such as `start b`. */
function world(broken = '') {
  const done: string[] = [];
  const failures: unknown[] = [];
  const step = (text: string) => (): void => {
    if (text === broken) throw new Error(text);
    done.push(text);
  };
  const part = (name: string): NamedPart => ({
    name,
    start: step(`start ${name}`),
    activate: async () => {
      await Promise.resolve();
      step(`activate ${name}`)();
    },
    deactivate: step(`deactivate ${name}`),
    stop: step(`stop ${name}`),
  });
  const log = { ...silentLog, error: (_: string, fields: unknown) => void failures.push(fields) };
  return { done, failures, parts: new PartSequence(['a', 'b', 'c'].map(part), log) };
}

describe('the life of the parts', () => {
  it('goes forwards when they begin, and backwards when they end', async () => {
    const { done, parts } = world();
    await parts.start();
    await parts.activate();
    parts.deactivate();
    await parts.stop();
    expect(done.join(', ')).toBe(
      'start a, start b, start c, activate a, activate b, activate c, ' +
        'deactivate c, deactivate b, deactivate a, '.repeat(2) +
        'stop c, stop b, stop a',
    );
  });

  it('leaves none at the work of a leader where it ends without having lost the lead', async () => {
    const { done, parts } = world();
    await parts.start();
    await parts.activate();
    await parts.stop();
    expect(done.slice(6)).toEqual(
      ['deactivate', 'stop'].flatMap((step) => ['c', 'b', 'a'].map((name) => `${step} ${name}`)),
    );
  });

  it('ends only those that have started', async () => {
    const { done, parts } = world('start b');
    await expect(parts.start()).rejects.toThrow('start b');
    await parts.stop();
    expect(done).toEqual(['start a', 'deactivate a', 'stop a']);
  });

  it('ends all others where one does not stop well, and says which', async () => {
    const { done, failures, parts } = world('stop b');
    await parts.start();
    await parts.stop();
    expect(done.filter((step) => step.startsWith('stop'))).toEqual(['stop c', 'stop a']);
    expect(failures).toMatchObject([{ part: 'b' }]);
  });
});
