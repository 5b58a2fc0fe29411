import { ApiError } from '@coffer/api-client';
import type { CommandContext } from '../command.ts';
import { incidentCommands } from './incident.ts';

const ENTITY = { type: 'entity', status: 'needs-review' };
const LISTS = { warnings: [], tokens: [], leases: [], credentials: [], static_roles: [], secrets: [] };
const REPORT = { ...LISTS, complete: true, contained: false, still_exposed: [ENTITY] };

function respond(send: () => Promise<unknown>, print: object = { value: () => true }) {
  const context = {
    args: ['id'],
    client: { send },
    flags: {
      bool: (name: string) => name === 'entity' || name === 'yes',
      boolOr: () => undefined,
      text: () => undefined,
    },
    print: { warn: () => undefined, ...print },
  };
  return incidentCommands.find(({ name }) => name === 'incident respond')?.run(context as unknown as CommandContext);
}

describe('incident respond for an enabled entity', () => {
  it.each<[number, object]>([
    [2, {}],
    [0, { contained: true, still_exposed: [] }],
    [2, { complete: false, still_exposed: [] }],
    [2, { still_exposed: [ENTITY, { type: 'request', status: 'needs-review' }] }],
  ])('exits with %i after %j', async (code, more) => {
    expect(await respond(() => Promise.resolve({ data: { ...REPORT, ...more } }))).toBe(code);
  });

  it('says that revoked access may work on another site', async () => {
    const warning = 'the former primary "a" has not confirmed this change: it may honor withdrawn access until …';
    const details = [{ type: 'access-may-remain', warning }];
    const response = { data: { ...REPORT, nodes: [], contained: true }, warnings: ['unrelated', warning], details };
    const printed: unknown[] = [];
    const record = (shown: unknown): void => void printed.push(shown);
    expect(await respond(() => Promise.resolve(response), { value: record, line: record })).toBe(2);
    expect(printed).toEqual([
      expect.objectContaining({ contained: false, other_sites: [warning] }),
      expect.stringContaining(`Revoked access may still work on other sites:\n  * ${warning}`),
    ]);
  });

  it('exits with 2 if no secondary confirmed it', async () => {
    const request = { method: 'POST', url: '', status: 503 };
    expect(await respond(() => Promise.reject(new ApiError(request, ['unconfirmed'], { data: REPORT })))).toBe(2);
  });
});

it.each([
  ['incident report', [], '-'],
  ['incident respond', [], '-'],
  ['incident report', ['-'], undefined],
])('%s prints no piped secret in a curl command (%j)', async (command, args, value) => {
  const context = {
    args,
    flags: {
      bool: (name: string) => name === 'output-curl-string',
      text: (name: string) => (name === 'value' ? value : undefined),
    },
    readInput: () => 'a-leaked-value',
  };
  const run = incidentCommands.find(({ name }) => name === command)?.run(context as unknown as CommandContext);
  await expect(run).rejects.toThrow('-output-curl-string would print');
});
