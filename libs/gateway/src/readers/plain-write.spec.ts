import { MessageFramer } from '@coffer/kernel/message-framer';
import { readPlainHead } from '../plain-head.ts';
import { readPlainWrite } from './plain-write.ts';

const write = (target = '/v1/kv/a', body = '{"a":1}', length = String(body.length)): string =>
  `POST ${target} HTTP/1.1\r\nHost: x\r\nContent-Length: ${length}\r\nX-Vault-Token: t\r\n\r\n${body}`;
const read = (text: string) => readPlainWrite(Buffer.from(text, 'latin1'));
const shape = read(write())?.shape;

/** What framer and lean front make of a piece that is one whole message. */
function byFront(text: string) {
  const piece = Buffer.from(text, 'latin1');
  const framer = new MessageFramer();
  if (framer.advance(piece) !== piece.length || !framer.between) return undefined;
  const head = readPlainHead(text.slice(0, framer.fieldBytes), piece.length - framer.fieldBytes);
  if (!head) return undefined;
  return { target: head.target, names: Object.keys(head.headers), body: piece.subarray(framer.fieldBytes) };
}

describe('a write that a thread reads', () => {
  it('has the shape of others that differ in method, target and body alone', () => {
    const other = read(write('/v1/kv/b/c', '{"long":"er"}').replace('POST', 'PUT'));
    expect(other).toEqual({ target: '/v1/kv/b/c', shape, body: Buffer.from('{"long":"er"}') });
    expect(read(write().replace('Token: t', 'Token: u'))?.shape).not.toBe(shape);
  });

  it.each([
    ['another request behind it', write() + write()],
    ['a part of its body', write().slice(0, -1)],
    ['a length with a zero before it', write('/v1/kv/a', '{}', '02')],
    ['another method', write().replace('POST', 'PATCH')],
    ['a head that the lean front does not take', write(`/v1/${'a'.repeat(4096)}`)],
  ])('is none with %s', (_, text) => expect(read(text)).toBeUndefined());

  it('is what the front would read, whatever is put into it', () => {
    const text = write();
    const odd = ['', ' ', '\r', '\n', '\r\n', '\r\n\r\n', '0', '7', '\t', '\0', 'é', '%', ':', ' HTTP/1.1\r\n'];
    const lines = ['\r\nContent-Length: 7', '\r\ncontent-length: ', '\r\nTransfer-Encoding: chunked'];
    let taken = 0;
    for (let at = 0; at <= text.length; at++)
      for (const put of [...odd, ...lines])
        for (const gone of [0, 1, 2]) {
          const changed = text.slice(0, at) + put + text.slice(at + gone);
          const found = read(changed);
          if (!found || found.shape !== shape) continue;
          taken++;
          const names = ['host', 'content-length', 'x-vault-token'];
          expect(byFront(changed)).toEqual({ target: found.target, names, body: found.body });
        }
    expect(taken).toBeGreaterThan(200);
  });
});
