import { hashOf } from '../change-table.ts';
import { RecordRing } from './record-ring.ts';

const filled = (length: number, byte: number): Buffer => Buffer.alloc(length, byte);

describe('a ring of records', () => {
  it('shows another thread a record, or that there is none, until it changes', () => {
    const ring = RecordRing.of(4096);
    const other = new RecordRing(ring.memory);
    expect([other.find('ä'), ring.holds('ä', 0)]).toEqual([undefined, false]);
    ring.put('ä', filled(3, 1));
    ring.put('b', undefined);
    const { stamp = 0, envelope } = other.find('ä') ?? {};
    expect([envelope, other.find('b')]).toMatchObject([filled(3, 1), { envelope: undefined }]);
    expect([ring.holds('ä', stamp), ring.holds('b', stamp)]).toEqual([true, false]);
    ring.remove('ä');
    expect([other.find('ä'), ring.holds('ä', stamp)]).toEqual([undefined, false]);
    ring.put('ä', filled(3, 1));
    expect(ring.holds('ä', stamp)).toBe(false);
    ring.clear();
    expect(other.find('b')).toBeUndefined();
  });

  it('does not take a key for another one of its slot', () => {
    const bySlot = new Map<number, string>();
    let [first, second] = ['', ''];
    for (let number = 0; first === ''; number++) {
      second = `key-${String(number)}`;
      const slot = hashOf(second) & (2 ** 19 - 1);
      first = bySlot.get(slot) ?? '';
      bySlot.set(slot, second);
    }
    const ring = RecordRing.of(4096);
    ring.put(first, undefined);
    expect(ring.find(second)).toBeUndefined();
    ring.put(second, undefined);
    expect(ring.find(first)).toBeUndefined();
  });

  it('holds no record of which a byte was overwritten, also where its places begin anew', () => {
    const ring = new RecordRing(RecordRing.of(4096).memory, 1000);
    const known: { key: string; stamp: number; envelope: Uint8Array | undefined; bytes: Buffer }[] = [];
    for (let number = 0; number < 900; number++) {
      const [key, bytes] = [
        `key-${String(number % 2 === 0 ? number : number % 3)}`,
        filled((number * 97) % 900, number % 256),
      ];
      ring.put(key, bytes);
      const found = ring.find(key);
      expect(found?.envelope).toEqual(bytes);
      if (found) known.push({ key, bytes, ...found });
      const held = known.filter((each) => ring.holds(each.key, each.stamp));
      // The envelopes lie in the ring: they show what has become of their bytes.
      expect(held.every(({ envelope, bytes: put }) => envelope && put.equals(envelope))).toBe(true);
    }
  });

  it('has room for ever for records that do not grow', () => {
    const ring = RecordRing.of(4096);
    ring.put('resting', filled(900, 1));
    for (let number = 0; number < 100; number++) {
      ring.remove('busy');
      ring.put('busy', filled(900 - (number % 3) * 100, number));
    }
    expect([ring.find('resting')?.envelope, ring.find('busy')?.envelope]).toEqual([filled(900, 1), filled(900, 99)]);
  });
});
