import type { ApiRequest } from '@coffer/api-client';
import type { CommandContext } from '../command.ts';
import { parseFlags } from '../flags.ts';
import { flagsOf } from '../help.ts';
import { auditSearch } from './audit-search.ts';

const entryOf = (path: string) => ({
  node_id: 'n1',
  outcome: 'refused',
  entry: { time: '2026-01-01T00:00:00.000Z', request: { operation: 'read', path, remote_address: '10.0.0.1' } },
});

/** @param pages what the server answers, one after the other */
async function run(argv: readonly string[], pages: readonly object[], input = '') {
  const asked: unknown[] = [];
  const lines: string[] = [];
  const client = {
    send: ({ body }: ApiRequest) => Promise.resolve({ data: pages[asked.push(body) - 1] }),
  };
  const notes: string[] = [];
  const print = {
    value: () => false,
    line: (text: string) => lines.push(text),
    error: (text: string) => notes.push(text),
  };
  const context = {
    client,
    print,
    program: 'coffer',
    readInput: () => input,
    ...parseFlags(argv, flagsOf(auditSearch)),
  };
  await auditSearch.run(context as unknown as CommandContext);
  return { asked, notes, text: lines.join('\n') };
}

it('asks page by page until it has enough', async () => {
  const pages = [{ entries: [entryOf('a')], cursor: 'c1' }, { entries: [], cursor: 'c2' }, { entries: [entryOf('b')] }];
  const { asked, text } = await run(['-outcome=refused', '-path=secret/*', '-name=ann', '-limit=3'], pages);
  const question = { outcome: 'refused', path: 'secret/*', name: 'ann' };
  expect(asked).toEqual([
    { ...question, limit: 3 },
    { ...question, limit: 2, cursor: 'c1' },
    { ...question, limit: 2, cursor: 'c2' },
  ]);
  expect(text).toMatch(/00Z +n\/a +read +a +10\.0\.0\.1 +refused +n1\n.*read +b /);
});

it('reads a found token from standard input, and takes durations for times', async () => {
  const { asked } = await run(
    ['-value=-', '-since=24h', '-until=2026-01-31T12:00:00Z'],
    [{ entries: [entryOf('a')] }],
    'hvs.x\n',
  );
  expect(asked).toEqual([
    { value: 'hvs.x', start_time: expect.stringMatching(/^\d{4}-.*Z$/), end_time: '2026-01-31T12:00:00Z', limit: 100 },
  ]);
});

it('says what a time looks like, and that nothing was found', async () => {
  await expect(run(['-since=yesterday'], [])).rejects.toThrow('-since: expected a time such as 2026-01-31T12:00:00Z');
  await expect(run(['-name=ann'], [{ entries: [] }])).rejects.toThrow(/^No entry found for -name="ann"$/);
});

it('says that -value matches whole values only, whether or not it finds one', async () => {
  const note = /whole values only[^]*coffer incident report -value -$/;
  const search = run(['-name=ann', '-value=hvs.x'], [{ entries: [] }]);
  await expect(search).rejects.toThrow(/^No entry found for -name="ann" -value\n/);
  await expect(search).rejects.toThrow(note);
  expect((await run(['-value=hvs.x'], [{ entries: [entryOf('a')] }])).notes).toEqual([expect.stringMatching(note)]);
  expect((await run([], [{ entries: [entryOf('a')] }])).notes).toEqual([]);
});

it('filters by -client-address, and takes -address for the server', async () => {
  const { asked } = await run(
    ['-address=http://server:8200', '-client-address=10.0.0.1'],
    [{ entries: [entryOf('a')] }],
  );
  expect(asked).toEqual([{ remote_address: '10.0.0.1', limit: 100 }]);
});
