import { encodeMessage } from './encode-message.ts';
import { ProtobufMessage } from './protobuf-message.ts';

const read = (bytes: string | Uint8Array) =>
  new ProtobufMessage(typeof bytes === 'string' ? Buffer.from(bytes, 'hex') : bytes, (reason) => new Error(reason));

it('reads the examples of the encoding guide', () => {
  expect(read('089601').number(1)).toBe(150);
  expect(read('08feffffffffffffffff01').number(1)).toBe(-2);
  expect(read('120774657374696e67').text(2)).toBe('testing');
  expect(read('1a03089601').message(3)?.number(1)).toBe(150);
});

it('reads a number above 32 bits, and skips fixed-width fields', () => {
  expect(read('090102030405060708' + '1501020304' + '188080808020').number(3)).toBe(2 ** 33);
});

it('gives defaults for missing fields', () => {
  expect([read('').number(1), read('').text(1), read('').message(1)]).toEqual([0, '', undefined]);
});

it.each(['08', '0896', '1205616263', '0901', '0b', '0f', `08${'ff'.repeat(11)}`, '12ffffffff0f'])(
  'rejects %s',
  (hex) => {
    expect(() => read(hex)).toThrow('is malformed');
  },
);

it('writes empty and repeated fields, and leaves undefined ones out', () => {
  const message = encodeMessage([
    [1, ''],
    [2, undefined],
    [3, 'ä'],
    [3, Uint8Array.of(0x62)],
  ]);
  expect(Buffer.from(message).toString('hex')).toBe('0a00' + '1a02c3a4' + '1a0162');
});
