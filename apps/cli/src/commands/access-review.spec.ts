import { ApiError } from '@coffer/api-client';
import type { CommandContext } from '../command.ts';
import { accessReviewCommands } from './access-review.ts';

const GRANT = { source: 'group', group: 'staff', via: ['dev'], policy: 'shop', namespace: '', line: 3 };
const CLIENT = { type: 'user', name: 'userpass/ann', namespace: '', login: '', tokens: 1 };
const ROW = { ...CLIENT, path: 'kv/a', capabilities: ['read', 'patch'], conditions: [], grants: [GRANT] };
const REPORT = { generated_time: '2026-05-31T00:00:00Z', path: 'kv/a', rows: [], escalations: [], unknown: [] };

async function who(client: object, flags: Record<string, string> = {}): Promise<string> {
  let printed = '';
  const record = (text: string): void => void (printed += text);
  const context = {
    args: ['kv/a'],
    client,
    flags: { bool: (name: string) => name in flags, text: (name: string) => flags[name] },
    print: { value: () => false, line: record, text: record },
  };
  await accessReviewCommands[0]?.run(context as unknown as CommandContext);
  return printed;
}

const textOf = (report: object) => who({ send: () => Promise.resolve({ data: { ...REPORT, ...report } }) });

describe('access who', () => {
  it.each<[object, string]>([
    [{}, 'shop:3 (group dev > staff)'],
    [{ namespace: 'team/' }, 'shop:3 in root'],
    [{ last_used: '2026-05-01T00:00:01Z' }, '  2026-05-01  '],
    [{ last_used: '2026-05-01T00:00:00Z' }, '! 30 days ago'],
    [{ tokens: 0 }, '! no live token'],
    [{}, '! not recorded'],
    [{ conditions: [{ capabilities: ['patch'], description: 'approval' }] }, 'patch: approval'],
  ])('shows a row with %j as %j', async (row, text) => {
    expect(await textOf({ rows: [{ ...ROW, ...row }] })).toContain(text);
  });

  it('lets no name forge a line or control the terminal', async () => {
    const name = 'a\nforged\u001b[2J';
    const text = await textOf({ path: name, rows: [{ ...ROW, name }], unknown: [name] });
    expect(text.match(/a\\nforged/g)).toHaveLength(3);
    expect(text).not.toContain('\u001b');
  });

  it('shows copies and what is unknown, also without rows', async () => {
    const copy = { destination: 'gh/prod', external_names: ['KEY'], sync_status: 'SYNCED' };
    const text = await textOf({ synced_copies: [copy], unknown: ['a plugin'] });
    expect(text).toMatch(/none found[^]*gh\/prod +KEY[^]*Unknown:\n {2}\* a plugin/);
  });

  it.each([
    [404, '1 error occurred:\n\t* unsupported path\n\n', 'needs a Coffer server'],
    [404, 'namespace not found', 'namespace not found'],
    [403, 'permission denied', '"read" and "sudo" on sys/access/who'],
  ])('explains %i %j', async (status, error, message) => {
    const send = () => Promise.reject(new ApiError({ method: 'GET', url: '', status }, [error], {}));
    await expect(who({ send })).rejects.toThrow(message);
  });

  it('does not export a wrapping token as CSV', async () => {
    const response = { headers: { 'content-type': 'application/json' }, body: Buffer.from('{"wrap_info":{}}') };
    await expect(who({ transfer: () => Promise.resolve(response) }, { csv: '' })).rejects.toThrow('wrapped');
  });

  it('does not mark a group as unused', async () => {
    expect(await textOf({ rows: [{ ...ROW, type: 'group', tokens: 0 }] })).not.toContain('!');
  });

  it('lists the readers of the folder apart from related paths', async () => {
    const rows = [{ ...ROW, name: 'userpass/dba', path: 'kv/data/prod/*' }];
    const text = await textOf({ path: 'kv/data/prod', folder: 'kv/data/prod/', rows });
    expect(text).toMatch(/Access to the secrets in kv\/data\/prod\/:\n.*\nuserpass\/dba +kv\/data\/prod\/\*/s);
    expect(text).not.toContain('Related paths');
  });

  it('rejects a misspelt capability', () => expect(who({}, { capability: 'write' })).rejects.toThrow('-capability'));

  it('rejects two formats', () => expect(who({}, { csv: '', format: 'json' })).rejects.toThrow('-csv or -format'));
});
