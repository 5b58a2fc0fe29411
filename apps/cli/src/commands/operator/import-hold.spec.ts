import { ApiError } from '@coffer/api-client';
import type { CommandContext } from '../../command.ts';
import { afterImport, importHoldCommands, wantsHold } from './import-hold.ts';

const NONE = { mounts: [], cut_overs: {} };
const HELD = { mounts: [{ path: 'db/', type: 'database', source: 'vault' }], cut_overs: {} };
const CUT_OVER = { mounts: [], cut_overs: { vault: '2026-01-01T00:00:00Z' } };

/** @param status undefined for a server that predates the hold */
function cli(flags: readonly string[], status: object | undefined, args: readonly string[] = [], devices = {}) {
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
    if (path === 'sys/audit') return Promise.resolve({ data: devices });
    if (path === 'sys/import-check') return Promise.resolve({ data: { problems: ['gcp/ stays'] } });
    if (method !== 'GET') writes.push(body);
    const notFound = Object.assign(Object.create(ApiError.prototype) as ApiError, { status: 404 });
    return status ? Promise.resolve({ data: status }) : Promise.reject(notFound);
  };
  const context = {
    args,
    program: 'coffer',
    client: { send },
    flags: { bool: (name: string) => flags.includes(name) },
    print: { format: 'table', line: () => undefined, error: (text: string) => errors.push(text) },
  } as unknown as CommandContext;
  return { context, errors, writes };
}

describe('whether operator import holds the copy', () => {
  it.each([
    [[], NONE, true],
    [['yes', 'hold'], NONE, true],
    [['yes', 'cut-over'], NONE, true],
    [['yes'], HELD, true],
    [[], CUT_OVER, true],
    [['yes'], CUT_OVER, false],
  ])('with %j and %j: %s', async (flags, status, expected) => {
    const { context, errors } = cli(flags, status);
    expect([await wantsHold(context, 'vault'), errors]).toEqual([expected, []]);
  });

  it.each([NONE, undefined])('not for a script that only passes -yes, which gets a warning (%j)', async (status) => {
    const { context, errors } = cli(['yes'], status);
    expect([await wantsHold(context, 'vault'), errors]).toEqual([false, [expect.stringContaining('-hold')]]);
  });

  it('lists what an import without a hold will revoke and rotate', async () => {
    const { context, errors } = cli(['yes'], NONE);
    await wantsHold(context, 'vault', [
      { name: 'db/', comes: { roles: 9, leases: 3, 'static roles': 2 }, stays: [], unneeded: [] },
    ]);
    expect(errors.slice(1)).toEqual([
      '  db/: 3 leases, revoked when they expire',
      '  db/: 2 static roles, rotated when they are due',
    ]);
  });

  it('rejects -hold for a server that would ignore it', async () => {
    await expect(wantsHold(cli(['hold'], undefined).context, 'vault')).rejects.toThrow('upgrade all its nodes');
  });
});

describe('the cut-over', () => {
  it('names what stays behind before it asks', async () => {
    const { context, errors } = cli(['non-interactive'], HELD);
    await expect(importHoldCommands[0]?.run(context)).rejects.toThrow('-yes');
    expect(errors).toContain('WARNING! gcp/ stays');
  });

  it.each([
    [false, [{ source: 'vault' }]],
    [true, []],
  ])('of mounts that follow later, with hold: %s', async (hold, expected) => {
    const { context, writes } = cli(['yes'], { ...CUT_OVER, mounts: HELD.mounts });
    await afterImport(context, 'vault', { hold, rejected: false });
    expect(writes).toEqual(expected);
  });

  it.each([
    [{}, 3],
    [{ 'file/': {} }, 0],
  ])('with the audit devices %j gives %d warnings', async (devices, count) => {
    const { context, errors } = cli(['yes', 'cut-over'], HELD, [], devices);
    await importHoldCommands[0]?.run(context);
    for (const hold of [true, false]) await afterImport(context, 'vault', { hold, rejected: false });
    expect(errors.filter((text) => text.includes('no audit device'))).toHaveLength(count);
  });

  it.each([
    [['cut-over'], false, [{ source: 'vault' }]],
    [['cut-over'], true, []],
    [['yes'], false, []],
  ])('after an import with %j, rejections: %s', async (flags, rejected, expected) => {
    const { context, writes } = cli(flags, HELD);
    await afterImport(context, 'vault', { hold: true, rejected });
    expect(writes).toEqual(expected);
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
