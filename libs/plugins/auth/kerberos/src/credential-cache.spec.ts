import { readCredentials } from './credential-cache.ts';

const uint32 = (value: number): Buffer => Buffer.of(0, 0, value >> 8, value & 0xff);
const counted = (text: string): Buffer => Buffer.concat([uint32(text.length), Buffer.from(text)]);
const name = (realm: string, ...parts: readonly string[]): Buffer =>
  Buffer.concat([uint32(1), uint32(parts.length), counted(realm), ...parts.map(counted)]);

/** With one address, and one piece of authorization data. */
const credential = (service: Buffer, ticket: string): Buffer =>
  Buffer.concat([
    ...[name('EXAMPLE.COM', 'ann'), service, Buffer.of(0, 18), counted('key'), Buffer.alloc(21)],
    ...[uint32(1), Buffer.of(0, 2), counted('\x7f\0\0\x01'), uint32(1), Buffer.of(0, 1), counted('data')],
    ...[counted(ticket), uint32(0)],
  ]);

const HEAD = Buffer.concat([Buffer.of(5, 4, 0, 2, 1, 1), name('EXAMPLE.COM', 'ann')]);

describe('a ticket cache', () => {
  it('has tickets, and notes that are none', () => {
    const notes = credential(name('X-CACHECONF:', 'krb5_ccache_conf_data'), 'yes');
    const ticket = credential(name('EXAMPLE.COM', 'HTTP', 'coffer'), 'ticket');
    expect(readCredentials(Buffer.concat([HEAD, notes, ticket]))).toEqual([
      {
        realm: 'EXAMPLE.COM',
        parts: ['ann'],
        service: { realm: 'EXAMPLE.COM', parts: ['HTTP', 'coffer'] },
        key: { type: 18, value: Buffer.from('key') },
        ticket: Buffer.from('ticket'),
      },
    ]);
  });

  it('that is cut short, or of another version, is refused', () => {
    const whole = Buffer.concat([HEAD, credential(name('EXAMPLE.COM', 'HTTP', 'coffer'), 'ticket')]);
    expect(() => readCredentials(whole.subarray(0, -1))).toThrow('truncated');
    expect(() => readCredentials(Buffer.of(5, 3))).toThrow('unknown format');
  });
});
