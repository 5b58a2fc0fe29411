import { ApiError } from '@coffer/api-client';
import type { CommandContext } from '../../command.ts';
import { afterDryRun, afterImport, importHoldCommands, wantsCutOver } from './import-hold.ts';

const HELD = { mounts: [{ path: 'db/', type: 'database', source: 'vault' }], cut_overs: {} };
const CUT_OVER = { mounts: [], cut_overs: { vault: '2026-01-01T00:00:00Z' } };

/** @param status undefined for a server that predates the hold */
function cli(flags: readonly string[], status: object | undefined, args: readonly string[] = []) {
  const errors: string[] = [];
  const writes: unknown[] = [];
  const send = ({
    method,
    path,
    body,
  }: {
    readonly method: string;
    readonly path: string;
    readonly body?: unknown;
  }) => {
    if (path === 'sys/import-check') return Promise.resolve({ data: { problems: ['gcp/ stays'] } });
    if (method !== 'GET') writes.push(body);
    const notFound = Object.assign(Object.create(ApiError.prototype) as ApiError, { status: 404 });
    return status ? Promise.resolve({ data: status }) : Promise.reject(notFound);
  };
  const context = {
    args,
    program: 'coffer',
    client: { send },
    flags: {
      bool: (name: string) => flags.includes(name),
      has: (name: string) => flags.includes(name) || flags.includes(`${name}=false`),
    },
    print: { format: 'table', line: () => undefined, error: (text: string) => errors.push(text) },
  } as unknown as CommandContext;
  return { context, errors, writes };
}

describe('the end of operator import', () => {
  it.each([
    [['yes'], false, []],
    [['yes', 'hold'], false, []],
    [['cut-over'], false, [{ source: 'vault' }]],
    [['hold=false'], false, [{ source: 'vault' }]],
    [['cut-over', 'force'], false, [{ source: 'vault', force: true }]],
    [['cut-over', 'force'], true, []],
  ])('with %j and rejections: %s, sends %j', async (flags, rejected, expected) => {
    const { context, writes } = cli(flags, HELD);
    expect([await afterImport(context, 'vault', rejected), writes]).toEqual([!rejected, expected]);
  });

  it('leaves mounts staged that follow after a cut-over', async () => {
    const { context, writes } = cli(['yes'], { ...CUT_OVER, mounts: HELD.mounts });
    expect([await afterImport(context, 'vault', false), writes]).toEqual([true, []]);
  });

  it.each([
    ['terraform/ (terraform)', HELD, [], false],
    ['terraform/ (terraform)', HELD, ['force'], true],
    ['terraform/ (terraform)', CUT_OVER, ['cut-over'], false],
    ['audit devices', HELD, [], true],
    ['audit devices', CUT_OVER, [], false],
  ])('when %s stays behind in %j, with %j, succeeds: %s', async (component, status, flags, expected) => {
    const { context, errors } = cli(flags, { ...status, left_behind: [{ source: 'vault', component }] });
    expect(await afterImport(context, 'vault', false)).toBe(expected);
    expect(errors.join().includes('write sys/import-left-behind/vault accept=')).toBe(!expected);
  });

  it.each([
    ['terraform/ (terraform)', [], false, false],
    ['terraform/ (terraform)', ['force'], false, true],
    ['audit devices', [], true, true],
    ['audit devices', ['cut-over'], false, false],
    [undefined, ['cut-over'], false, true],
    [undefined, ['cut-over'], true, false],
  ])(
    'is predicted when %s stays behind, with %j and a failing plugin: %s',
    async (component, flags, fails, expected) => {
      const { context, writes } = cli(flags, { mounts: [], cut_overs: {} });
      const forecast = { stagesMounts: true, leftBehind: component === undefined ? [] : [{ component }] };
      expect([await afterDryRun(context, { sourceId: 'vault', forecast }, fails), writes]).toEqual([expected, []]);
    },
  );

  it('cannot both hold and cut over', () => {
    expect(() => wantsCutOver(cli(['hold', 'cut-over'], HELD).context)).toThrow('exclude each other');
  });
});

describe('the cut-over', () => {
  it('names what stays behind before it asks', async () => {
    const { context, errors } = cli(['non-interactive'], HELD);
    await expect(importHoldCommands[0]?.run(context)).rejects.toThrow('-yes');
    expect(errors).toContain('WARNING! gcp/ stays');
  });

  it.each([
    [['non-interactive'], [], 'Run it again with -yes'],
    [['yes'], ['other'], 'No mounts of other are staged'],
  ])('changes nothing with %j %j', async (flags, args, message) => {
    const { context, writes } = cli(flags, HELD, args);
    await expect(importHoldCommands[0]?.run(context)).rejects.toThrow(message);
    expect(writes).toEqual([]);
  });
});
