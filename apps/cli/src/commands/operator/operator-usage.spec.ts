import type { ApiResponse } from '@coffer/api-client';
import type { CommandContext } from '../../command.ts';
import { FlagValues } from '../../flags.ts';
import { Printer } from '../../output/printer.ts';
import { operatorUsageCommands } from './operator-usage.ts';

const counts = (entities: number, tokens: number) => ({
  distinct_entities: entities,
  non_entity_tokens: tokens,
  clients: entities + tokens,
});

const data = {
  start_time: '2026-10-01T00:00:00Z',
  end_time: '2026-11-30T23:59:59Z',
  by_namespace: [
    { namespace_path: 'deleted namespace "a1"', counts: counts(0, 1) },
    // As newer versions of Vault name them.
    { namespace_path: 'team/', counts: { entity_clients: 2, non_entity_clients: 0, clients: 2 } },
    { namespace_path: '', counts: counts(1, 1) },
  ],
  total: counts(3, 2),
};

/** What is printed, and what the server was asked for. */
async function usage(flags: Readonly<Record<string, string>>, answer: ApiResponse | undefined, format = 'table') {
  const printed = { out: '', err: '' };
  const asked: unknown[] = [];
  const write = (where: 'out' | 'err') => (text: string) => void (printed[where] += text);
  const print = new Printer(
    format as 'table',
    undefined,
    { out: write('out'), exact: write('out'), err: write('err') },
    undefined,
  );
  const context = {
    flags: new FlagValues(new Map(Object.entries(flags).map(([name, value]) => [name, [value]]))),
    print,
    client: {
      send: (request: unknown) => {
        asked.push(request);
        return Promise.resolve(answer);
      },
    },
  } as unknown as CommandContext;
  const code = await operatorUsageCommands[0]?.run(context);
  return { code, asked, ...printed };
}

describe('operator usage', () => {
  it('shows the namespaces by their names, the root first, and then the total', async () => {
    const { out } = await usage({}, { data });
    const lines = out.split('\n').map((line) => line.split(/ {2,}/));
    expect(lines.slice(0, 3)).toEqual([
      ['Period start: 2026-10-01T00:00:00Z'],
      ['Period end: 2026-11-30T23:59:59Z'],
      [''],
    ]);
    expect(lines.slice(5, 10)).toEqual([
      ['[root]', '1', '1', '2'],
      ['team/', '2', '0', '2'],
      ['deleted namespace "a1"', '0', '1', '1'],
      [''],
      ['Total', '3', '2', '5'],
    ]);
    expect(JSON.parse((await usage({}, { data }, 'json')).out)).toMatchObject({ data });
  });

  it.each([
    ['2026-10', '2026-10-01T00:00:00.000Z'],
    ['2026-10-20', '2026-10-20T00:00:00.000Z'],
    ['2026-10-20T10:00:00+02:00', '2026-10-20T10:00:00+02:00'],
    ['1790000000', '1790000000'],
  ])('asks from %s on', async (text, sent) => {
    const { asked } = await usage({ 'start-time': text }, { data });
    expect(asked).toEqual([expect.objectContaining({ query: { start_time: sent } })]);
  });

  it.each(['', 'October', '2026-13', '2026-10-1'])('refuses %j as a time', async (text) => {
    await expect(usage({ 'end-time': text }, { data })).rejects.toThrow(/flag -end-time: expected a month/);
  });

  it('says so where there is nothing', async () => {
    expect(await usage({}, undefined)).toMatchObject({
      code: 0,
      err: 'No data is available for the given time range.\n',
    });
  });
});
