import { once } from 'node:events';
import { Readable } from 'node:stream';
import { silentLog, systemClock } from '@coffer/kernel';
import type { LogFields } from '@coffer/kernel';
import { PluginLog, readLines } from './plugin-log.ts';

it('cuts a line that does not end', async () => {
  const lines: string[] = [];
  const stream = Readable.from(['a\nb', 'c\n', 'x'.repeat(100_000), 'x'], { objectMode: false });
  readLines(stream, (line) => lines.push(line));
  await once(stream, 'end');
  expect(lines).toEqual(['a', 'bc', 'x'.repeat(8192)]);
});

it('logs at the level of the plugin, and a bounded number of lines each second', () => {
  const logged: unknown[] = [];
  const note = (message: string, fields?: LogFields): void => void logged.push([message, fields]);
  let nowMs = 0;
  const log = new PluginLog({ ...silentLog, warn: note, error: note }, { ...systemClock, monotonicMs: () => nowMs });
  for (let count = 0; count < 1000; count++) log.write('noise');
  expect(logged).toHaveLength(201);
  nowMs = 1000;
  log.write('{"@level":"error","@message":"failed","role":"a"}');
  expect(logged.at(-1)).toEqual(['plugin log', { text: 'failed', fields: '{"role":"a"}' }]);
});
