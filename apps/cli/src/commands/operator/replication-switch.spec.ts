import { jest } from '@jest/globals';
import { ApiClient } from '@coffer/api-client';
import type { Command, CommandContext } from '../../command.ts';
import { Printer } from '../../output/printer.ts';
import { replicationStatusCommand } from './replication-status.ts';
import { replicationSwitchCommand } from './replication-switch.ts';

const [A, B] = ['https://a.invalid', 'https://b.invalid'];
const DEMOTED = { mode: 'secondary', site_id: 'a', demoted: true };
const READY = {
  mode: 'secondary',
  site_id: 'b',
  secondary_id: 'b',
  ready_to_promote: true,
  connection_state: 'ready',
  primaries: [{ node_id: 'a' }],
};
const FOLLOWING = { mode: 'secondary', state: 'stream-wals', primaries: [{ node_id: 'b' }] };

afterEach(() => jest.restoreAllMocks());

async function run(command: Command, a: object, b: object, lossless = true) {
  const statuses = new Map([
    [A, a],
    [B, b],
  ]);
  jest.spyOn(ApiClient.prototype, 'send').mockImplementation(function (this: ApiClient, { path }) {
    if (path.endsWith('promote')) statuses.set(A, FOLLOWING);
    const data = path.endsWith('status') ? statuses.get(this.settings.address) : { acknowledged_by: ['b'], lossless };
    return Promise.resolve({ data } as never);
  });
  let out = '';
  const write = (text: string) => void (out += text);
  const print = new Printer('table', undefined, { out: write, exact: write, err: write }, undefined);
  const flags = { has: () => false, bool: (name: string) => name === 'yes' };
  const client = new ApiClient({ address: A } as never);
  return { code: await command.run({ print, flags, client, args: [B] } as unknown as CommandContext), out };
}

describe('operator replication switch', () => {
  it.each([
    ['after a lossless promotion', DEMOTED, READY],
    ['when it is run again', FOLLOWING, { mode: 'primary', site_id: 'b' }],
  ])('succeeds %s', async (_, a, b) => {
    expect((await run(replicationSwitchCommand, a, b)).code).toBe(0);
  });

  it('fails if the promotion was not lossless', async () => {
    await expect(run(replicationSwitchCommand, DEMOTED, READY, false)).rejects.toThrow(/writes may be lost/);
  });

  it.each([
    [/Nothing was changed.*in conflict/, { ...DEMOTED, conflicting_primaries: ['c'] }, READY],
    [/Nothing was changed.*is fenced/, { mode: 'secondary', diverged: true }, { mode: 'primary' }],
    [/Nothing was changed.*another cluster/, DEMOTED, { ...READY, primaries: [{ node_id: 'c' }] }],
  ])('fails with %s', async (text, a, b) => {
    await expect(run(replicationSwitchCommand, a, b)).rejects.toThrow(text);
  });
});

it('operator replication status shows a conflict with its remedy, and an unknown lag', async () => {
  const status = { ...DEMOTED, conflicting_primaries: ['c'], lag_seconds: 0, lag_known: false };
  const { out } = await run(replicationStatusCommand, status, READY);
  expect(out).toMatch(/Lag .*unknown.*Conflicting Primary +c.*update-primary/s);
});
