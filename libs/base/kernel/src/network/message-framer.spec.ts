import { jest } from '@jest/globals';
import { MessageFramer } from './message-framer.ts';
import type { Doubt } from './message-framer.ts';

/** What comes out of pieces that are cut at every `size` bytes. */
function rewrite(text: string, size = text.length): string {
  const framer = new MessageFramer();
  const whole = Buffer.from(text, 'latin1');
  let at = 0;
  for (let end = size; at < whole.length && !framer.doubt; end += size) {
    for (let taken = -1; taken !== 0 && !framer.doubt; at += taken) taken = framer.advance(whole.subarray(at, end));
    if (end >= whole.length) break;
  }
  return whole.toString('latin1');
}

function doubtOf(text: string): Doubt | undefined {
  const framer = new MessageFramer();
  framer.advance(Buffer.from(text, 'latin1'));
  return framer.doubt;
}

const LIST = 'LIST /v1/a HTTP/1.1\r\nHost: x\r\n\r\n';
const LINK = LIST.replace('LIST', 'LINK');
const post = (headers: string, body: string): string => `POST /v1/a HTTP/1.1\r\nHost: x\r\n${headers}\r\n\r\n${body}`;

describe('the rewriting of methods', () => {
  it('changes LIST and SCAN, and makes their stand-ins useless to clients', () => {
    expect(rewrite(LIST)).toBe(LINK);
    expect(rewrite('SCAN /v1/a')).toBe('BIND /v1/a');
    expect(rewrite('LINK /v1/a')).toBe('LOCK /v1/a');
    expect(rewrite('BIND /v1/a')).toBe('LOCK /v1/a');
    expect(rewrite('LISTEN /LIST /')).toBe('LISTEN /LIST /');
    expect(rewrite(`\r\n${LIST}`)).toBe(`\r\n${LINK}`);
  });

  it.each([
    ['a length', post('Content-Length: 32', LIST)],
    ['no length', post('Content-Length: 0', '')],
    ['an upgrade that is not offered', post('Connection: Upgrade\r\nUpgrade: h2c\r\nContent-Length: 5', 'LIST ')],
    [
      'chunks',
      post('Transfer-Encoding: chunked', `6;x=y\r\nLIST /\r\n1F\r\n${LIST.slice(0, 31)}\r\n0\r\nT: LIST /\r\n\r\n`),
    ],
  ])('finds the message after a body with %s, and leaves the body as it is', (_, message) => {
    for (let size = 1; size < message.length; size++) expect(rewrite(message + LIST, size)).toBe(message + LINK);
  });

  it('finds every one of many in one piece', () => {
    expect(rewrite(LIST.repeat(50))).toBe(LINK.repeat(50));
  });

  it.each([
    post('Content-Length: 3\r\nTransfer-Encoding: chunked', '0\r\n\r\n'),
    post('Content-Length: 3\r\nContent-Length: 3', 'abc'),
    post('Content-Length: +3', 'abc'),
    post('Content-Length: 0x3', 'abc'),
    post('Content-Length: 3, 3', 'abc'),
    post('Transfer-Encoding: gzip, chunked', '0\r\n\r\n'),
    post('Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked', '0\r\n\r\n'),
    post('A: b\r\n Content-Length: 3', 'abc'),
    post('A: b\nContent-Length: 3', 'abc'),
    post('Transfer-Encoding: chunked', 'zz\r\n\r\n'),
    post('Transfer-Encoding: chunked', `${'0'.repeat(17)}\r\n\r\n`),
  ])('refuses doubtful framing, and follows such a connection no further', (message) => {
    expect(doubtOf(message)).toBe('malformed');
    expect(rewrite(message + LIST)).toBe(message + LIST);
  });

  it('takes one message at a time', () => {
    const framer = new MessageFramer();
    const first = post('Content-Length: 3', 'abc');
    const both = Buffer.from(first + LIST);
    expect([framer.advance(both), framer.between]).toEqual([first.length, true]);
    expect([framer.advance(both.subarray(first.length, -1)), framer.between]).toEqual([LIST.length - 1, false]);
  });

  it('bounds heads and trailers as the parser does, and their lines', () => {
    const long = `A: ${'a'.repeat(70_000)}\r\n`;
    const many = 'A: b\r\n'.repeat(249);
    for (const lines of [long, many]) expect(doubtOf(post(`${lines}B: c`, ''))).toBe('head-too-large');
    expect(doubtOf(post('Transfer-Encoding: chunked', `0\r\n${'A: b\r\n'.repeat(20_000)}`))).toBe('head-too-large');
    // With `Host` and the last one, 250.
    expect(doubtOf(post(`${'A: b\r\n'.repeat(248)}B: c`, ''))).toBeUndefined();
  });

  it('refuses a body in crumbs: each chunk costs the same, however small it is', () => {
    const chunks = (size: number, count: number): string =>
      post('Transfer-Encoding: chunked', `${size.toString(16)}\r\n${'a'.repeat(size)}\r\n`.repeat(count));
    expect(doubtOf(chunks(1, 1000))).toBe('malformed');
    expect(doubtOf(chunks(1, 200))).toBeUndefined();
    expect(doubtOf(chunks(300, 5000))).toBeUndefined();
  });

  it('refuses a message in crumbs, its head or its body, and takes a large one in many pieces', () => {
    const doubtWith = (text: string, size: number): Doubt | undefined => {
      const framer = new MessageFramer();
      const whole = Buffer.from(text);
      for (let at = 0; at < whole.length && !framer.doubt; at += size) framer.advance(whole.subarray(at, at + size));
      return framer.doubt;
    };
    const [head, body] = [post(`A: ${'b'.repeat(60_000)}`, ''), post('Content-Length: 60000', 'b'.repeat(60_000))];
    expect([doubtWith(head, 5), doubtWith(body, 5)]).toEqual(['in-crumbs', 'in-crumbs']);
    expect([doubtWith(head, 100), doubtWith(body, 100)]).toEqual([undefined, undefined]);
    expect(doubtWith(LIST.repeat(1000), LIST.length)).toBeUndefined();
  });

  it('takes linear time for blanks around a length', () => {
    const blanks = ' '.repeat(60_000);
    const framer = new MessageFramer();
    // A regular expression would take seconds for each.
    for (let count = 0; count < 200; count++) {
      const message = Buffer.from(`GET / HTTP/1.1\r\nX-Abcdefghijkl: 1${blanks}1\r\n\r\n`);
      expect(framer.advance(message)).toBe(message.length);
    }
    const padded = Buffer.from(`POST / HTTP/1.1\r\nContent-Length: \t 2 \t\r\n\r\nab`);
    expect([framer.advance(padded), framer.between]).toEqual([padded.length, true]);
  });

  it('makes room a few times for a head that comes byte by byte, and does not copy it for each', () => {
    const message = Buffer.from(`GET / HTTP/1.1\r\nA: ${'b'.repeat(1000)}\r\n\r\n`);
    const framer = new MessageFramer();
    const made = [jest.spyOn(Buffer, 'allocUnsafe'), jest.spyOn(Buffer, 'concat'), jest.spyOn(Buffer, 'from')];
    let at = 0;
    for (let end = 5; end <= message.length; end++) at += framer.advance(message.subarray(at, end));
    const count = made.reduce((sum, { mock }) => sum + mock.calls.length, 0);
    for (const spy of made) spy.mockRestore();
    expect([at, framer.between]).toEqual([message.length, true]);
    expect(count).toBeLessThan(50);
  });
});
