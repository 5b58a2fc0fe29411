import { ReplyReader } from './reply-reader.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);

describe('answers of Redis', () => {
  it('are read in whatever pieces they come', () => {
    for (const [text, reply] of [
      ['+OK\r\n', { kind: 'text', text: 'OK' }],
      ['-WRONGPASS no ö\r\n', { kind: 'error', text: 'WRONGPASS no ö' }],
      [':1\r\n', { kind: 'number', text: '1' }],
      ['*-1\r\n', { kind: 'nothing', text: '' }],
      ['$4\r\na\r\nb\r\n', { kind: 'text', text: '' }],
      ['*2\r\n*1\r\n$5\r\n-a\r\n+\r\n*0\r\n', { kind: 'list', text: '' }],
    ] as const) {
      const reader = new ReplyReader();
      expect(reader.read(bytes(text))).toEqual(reply);
      const pieces = [...bytes(text)].map((byte) => reader.read(Uint8Array.of(byte)));
      expect(pieces.filter(Boolean)).toHaveLength(1);
      expect(pieces.at(-1)?.kind).toBe(reply.kind);
    }
  });

  it('are given up where they are none, or do not end', () => {
    const endless = new ReplyReader();
    for (const [reader, text, message] of [
      [new ReplyReader(), 'HTTP/1.1 400\r\n', 'is not in the Redis protocol'],
      [new ReplyReader(), '$x\r\n', 'is not in the Redis protocol'],
      [new ReplyReader(), `+${'a'.repeat(9000)}`, 'an unterminated line'],
      [endless, `$9999999\r\n${'a'.repeat(2_000_000)}`, 'larger than 1048576 bytes'],
    ] as const)
      expect(() => reader.read(bytes(text))).toThrow(message);
  });
});
