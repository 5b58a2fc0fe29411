import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { linesOf } from './audit-lines.ts';

async function lines(pieces: readonly Uint8Array[]): Promise<readonly string[]> {
  const all: string[] = [];
  for await (const line of linesOf(Readable.from(pieces), 10)) all.push(String(line));
  return all;
}

describe('linesOf', () => {
  it('joins lines and characters across pieces', async () => {
    expect(await lines([...Buffer.from('ä\n\nb')].map((byte) => Buffer.of(byte)))).toEqual(['ä', '', 'b']);
  });

  it('reports a line that is too long, and goes on', async () => {
    expect(await lines([Buffer.from('12345678901\na\n')])).toEqual(['Error: the line is too long', 'a']);
  });

  it('reports a truncated archive', async () => {
    expect((await lines([gzipSync('a\nb\n').subarray(0, -6)])).at(-1)).toMatch(/^Error: the gzip data is truncated/);
  });
});
