import type { ApiRequest } from '@coffer/api-client';
import type { CommandContext } from '../command.ts';
import { parseFlags } from '../flags.ts';
import { tokenListCommands } from './token-list.ts';

const tokenOf = (user: string) => ({
  accessor: `of-${user}`,
  client_name: `${user} (userpass)`,
  display_name: `userpass-${user}`,
  entity_id: `id-${user}`,
});

function dataOf({ path, body }: ApiRequest): object {
  if (path === 'auth/token/accessors') return { keys: ['ann', 'anna'] };
  if (path === 'identity/entity/name/Ann Lee') return { id: 'id-ann' };
  return tokenOf((body as { readonly accessor: string }).accessor);
}

async function run(...argv: string[]): Promise<string> {
  const [list] = tokenListCommands;
  const lines: string[] = [];
  const client = { send: (request: ApiRequest) => Promise.resolve({ data: dataOf(request) }) };
  const print = { value: () => false, line: (text: string) => lines.push(text) };
  const flags = Array.isArray(list?.flags) ? list.flags : [];
  await list?.run({ client, print, ...parseFlags(argv, flags) } as unknown as CommandContext);
  return lines.join('\n');
}

it.each(['userpass/ann', 'ann (auth/userpass/)', 'entity/Ann Lee'])('lists the tokens of %s alone', async (owner) => {
  expect((await run(`-owner=${owner}`)).match(/of-\w+/g)).toEqual(['of-ann']);
});

it('repeats the filters of an empty result', async () => {
  expect(await run('-owner=ldap/ann', '-never-expires')).toBe('No tokens found for -owner="ldap/ann" -never-expires');
});
