import { bytes, flag, integer, map, optional, repeated, text } from './field-types.ts';
import { MalformedMessageError, message } from './message.ts';

const inner = message({ count: [1, integer] });
const sample = message({
  count: [1, integer],
  name: [2, text],
  inner: [3, inner],
  names: [4, repeated(text)],
  labels: [5, map(text)],
  on: [6, optional(flag)],
  data: [7, bytes],
});
const read = (hex: string): ReturnType<typeof sample.decode> => sample.decode(Uint8Array.from(Buffer.from(hex, 'hex')));

it('reads the examples of the encoding guide', () => {
  expect(read('089601').count).toBe(150);
  expect(read('08feffffffffffffffff01').count).toBe(-2);
  expect(read('120774657374696e67').name).toBe('testing');
  expect(read('1a03089601').inner).toEqual({ count: 150 });
});

it('reads a number above 32 bits, and skips unknown fields', () => {
  expect(read('490102030405060708' + '5501020304' + '7a0161' + '088080808020').count).toBe(2 ** 33);
});

it('gives zero values for missing fields', () => {
  expect(read('')).toEqual({ count: 0, name: '', names: [], labels: {}, data: new Uint8Array() });
  expect(read('3000').on).toBe(false);
  expect(read('2a030a0161').labels).toEqual({ a: '' });
});

it.each(['08', '0896', '1205616263', '1a0508', '4901', '4b', '4f', `08${'ff'.repeat(11)}`, '12ffffffff0f'])(
  'rejects %s',
  (hex) => {
    expect(() => read(hex)).toThrow(MalformedMessageError);
  },
);

it('writes empty and repeated fields, and leaves undefined ones out', () => {
  const encoded = sample.encode({ count: undefined, name: '', names: ['ä', 'b'] });
  expect(encoded.toString('hex')).toBe('1200' + '2202c3a4' + '220162');
});

it('writes a lone surrogate as U+FFFD, and keeps the key __proto__', () => {
  const labels = JSON.parse('{"__proto__":"a","\\ud800":"\\ud800"}') as Record<string, string>;
  expect(Object.entries(sample.decode(sample.encode({ labels })).labels)).toEqual([
    ['__proto__', 'a'],
    ['\ufffd', '\ufffd'],
  ]);
});
