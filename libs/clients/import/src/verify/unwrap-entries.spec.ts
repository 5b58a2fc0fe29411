import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { recordsOf } from './log-records.ts';
import { entriesIn } from './unwrap-entries.ts';

const PATHS = ['kv/grün', 'kv/large'];
const ENTRIES = PATHS.map((path, at) => ({
  auth: { policies: ['app'] },
  request: { operation: 'update', path, data: { text: `"}{${'x '.repeat(at * 20_000)}`, list: [{ a: 1 }] } },
  type: 'request',
}));
const json = JSON.stringify;
const each = (wrap: (line: string, entry: object) => string | object): string =>
  ENTRIES.map((entry) => wrap(json(entry), entry))
    .map((line) => `${typeof line === 'string' ? line : json(line)}\n`)
    .join('');
const split = (wrap: (piece: string, isLast: boolean) => string): string =>
  each((line) =>
    (line.match(/.{1,16384}/g) ?? []).map((piece, at, all) => wrap(piece, at === all.length - 1)).join('\n'),
  );
const PLAIN = each((line) => line);
const UTF16 = Buffer.from(`\uFEFF${PLAIN.replaceAll('\n', '\r\n')}`, 'utf16le');

async function read(log: string | Buffer): Promise<readonly string[]> {
  const bytes = Buffer.from(log);
  const found: string[] = [];
  for await (const { line, text } of recordsOf(
    Readable.from([bytes.subarray(0, 1), bytes.subarray(1, 7), bytes.subarray(7)]),
  )) {
    const entries = text instanceof Error ? [text] : entriesIn(text);
    if (entries.length === 0) found.push('other');
    found.push(...entries.map((entry) => (entry instanceof Error ? `damaged ${String(line)}` : entry.path)));
  }
  return found;
}

describe('the entries of an audit log', () => {
  const formats = {
    'UTF-8 with a byte order mark': `\uFEFF${PLAIN}`,
    'UTF-16': UTF16,
    'UTF-16, big-endian': Buffer.from(UTF16).swap16(),
    'UTF-16 in gzip': gzipSync(UTF16),
    syslog: each((line) => `<14>Jan  1 00:00:00 host vault[1]: ${line}`),
    Docker: split((piece, isLast) => json({ log: piece + (isLast ? '\n' : ''), stream: 'stdout' })),
    containerd: split((piece, isLast) => `2026-01-01T00:00:00Z stdout ${isLast ? 'F' : 'P'} ${piece}`),
    'Fluent Bit': each((log) => ({ log, stream: 'stdout' })),
    journald: each((line) => ({ _PID: '1', MESSAGE: `prefix ${line}` })),
    Logstash: each((line, entry) => ({ message: line, event: { original: line }, vault: entry })),
    CloudWatch: json({ events: ENTRIES.map((entry) => ({ message: json(entry) })) }, null, 4),
    CSV: each((line) => `1,"${line.replaceAll('"', '""')}",host`),
    'JSON strings': each((line) => json(line)),
    'jq .': each((_, entry) => json(entry, null, 2)),
    'jq -C .': each((_, entry) => json(entry, null, 2).replace(/^.*$/gm, '\u001b[1;39m$&\u001b[0m')),
    'jq -s .': json(ENTRIES, null, '\t'),
    'jq -cs .': json(ENTRIES),
  };
  for (const [name, log] of Object.entries(formats))
    it(`are read from ${name}`, async () => {
      expect(await read(log)).toEqual(PATHS);
    });

  it.each([
    '==> Vault server started! Log data will stream in below:',
    '2026-01-01T00:00:00.000Z [INFO]  storage.raft: creating Raft: config="&raft.Config{LocalID:\\"a\\"}"',
    '{"@level":"info","@message":"enabled credential backend","type":"userpass","table":"auth"}',
    '{"log":"   Storage: raft\\n","stream":"stdout"}',
  ])('are read around %s', async (line) => {
    expect(await read(`${line}\n${PLAIN}`)).toEqual(['other', ...PATHS]);
  });

  it.each([
    PLAIN.slice(0, 60),
    PLAIN.slice(60, PLAIN.indexOf('\n')),
    json({ message: PLAIN.slice(0, 60) }),
    json(ENTRIES[0], null, 2).slice(0, 60),
    '{"type":"request","request.path":"kv/a"}',
    '\0\0\0\0',
  ])('are reported as damaged in %j', async (line) => {
    expect(await read(`${line}\n${PLAIN}`)).toEqual(['damaged 1', ...PATHS]);
  });
});
