import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { replaceAuthority } from './replace-authority.ts';

const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n').toString('hex');
const PATH = '042f612f62';
const X = '0178';

const frame = (payload: string, typeAndFlags = '0104') =>
  `${(payload.length / 2).toString(16).padStart(6, '0')}${typeAndFlags}00000001${payload}`;

/** Sends one byte at a time. */
async function filtered(frames: string) {
  const bytes = [...Buffer.from(PREFACE + frames, 'hex')].map((byte) => Buffer.of(byte));
  return (await buffer(Readable.from(bytes).pipe(replaceAuthority()))).toString('hex');
}

it.each([
  ['with indexing', '838641', '', '0104'],
  ['without indexing', '01', '83', '0104'],
  ['never indexed', '11', '', '0104'],
  ['after a table size update and other literals', `3fe11f44${PATH}400141014141`, '', '0104'],
  ['with padding and priority', '02000000004141', '0000', '012c'],
])('replaces the authority: %s', async (_, before, after, flags) => {
  for (const value of [PATH, `7f01${'2f'.repeat(128)}`])
    expect(await filtered(frame(before + value + after, flags))).toBe(PREFACE + frame(before + X + after, flags));
});

it.each([
  ['data', frame(`41${PATH}`, '0000')],
  ['an empty authority', frame('4100')],
  ['a truncated value', frame('41052f')],
  ['an endless length', frame(`417f${'ff'.repeat(200)}`)],
  ['more padding than payload', frame(`ff41${PATH}`, '010c')],
  ['an empty frame', frame('', '012c')],
])('passes on %s unchanged', async (_, frames) => {
  expect(await filtered(frames)).toBe(PREFACE + frames);
});

it('does not buffer an oversized frame', async () => {
  await expect(filtered('004001010400000001')).rejects.toThrow('exceeds the maximum size');
});
