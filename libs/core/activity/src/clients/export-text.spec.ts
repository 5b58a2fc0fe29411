import { Readable } from 'node:stream';
import { EXPORT_FORMS } from './export-text.ts';

async function csvOf(client: object): Promise<string> {
  const clients = () => Readable.from([client]);
  const parts: Uint8Array[] = [];
  for await (const part of EXPORT_FORMS.get('csv')?.text({ clients, unordered: clients } as never) ?? [])
    parts.push(part);
  return Buffer.concat(parts).toString();
}

describe('the CSV export', () => {
  it.each([
    ['=1+1', "'=1+1"],
    ['+1', "'+1"],
    ['-1', "'-1"],
    ['@SUM(A1)', "'@SUM(A1)"],
    ['  =1', "'  =1"],
    ['\uFF1D1', "'\uFF1D1"],
    ['\t=1', `"'\t'=1"`],
    ['\r=1', `"'\r'=1"`],
    ['=HYPERLINK("x")', `"'=HYPERLINK(""x"")"`],
    ['a;=1', `"a;'=1"`],
    ['a\t=1', `"a\t'=1"`],
    ['ann@example.com', 'ann@example.com'],
    ['2023-11-14', '2023-11-14'],
  ])('writes %j as text', async (name, cell) => {
    expect(await csvOf({ entity_name: name })).toBe(`entity_name\n${cell}\n`);
  });
});
