import { createHmac } from 'node:crypto';
import { KeyedHash } from './keyed-hash.ts';

describe('a keyed hash', () => {
  it('gives the values of RFC 4231, cases 2 and 6', () => {
    expect(new KeyedHash(Buffer.from('Jefe')).hex('what do ya want for nothing?')).toBe(
      '5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843',
    );
    expect(new KeyedHash(Buffer.alloc(131, 0xaa)).hex('Test Using Larger Than Block-Size Key - Hash Key First')).toBe(
      '60e431591ee0b67f0d8a26aacbf5b77f8e0bc6213728c5140546040f0ee37f54',
    );
  });

  it('keeps its key when the caller wipes it', () => {
    const key = Buffer.from('Jefe');
    const keyed = new KeyedHash(key);
    key.fill(0);
    expect(keyed.hex('a')).toBe(createHmac('sha256', 'Jefe').update('a').digest('hex'));
  });
});
