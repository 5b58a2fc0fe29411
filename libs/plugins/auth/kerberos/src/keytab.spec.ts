import { readKeytab } from './keytab.ts';
import { FORMER_KEY, REALM, SERVICE, SERVICE_KEY, keytabEntry, keytabOf } from './realm.fixture.ts';

const entry = keytabEntry(SERVICE, 3, SERVICE_KEY);

describe('a keytab', () => {
  it('has entries, and holes where entries were removed', () => {
    const hole = Buffer.from(entry);
    hole.writeInt32BE(-hole.readInt32BE());
    const keytab = keytabOf(entry, hole, keytabEntry(['svc'], 300, FORMER_KEY, 'OTHER'));
    expect(readKeytab(keytab)).toEqual([
      { realm: REALM, parts: SERVICE, version: 3, key: SERVICE_KEY },
      { realm: 'OTHER', parts: ['svc'], version: 300, key: FORMER_KEY },
    ]);
  });

  it('may end with zeros', () => {
    expect(readKeytab(keytabOf(entry, Buffer.alloc(8)))).toHaveLength(1);
  });

  it.each([
    [Buffer.of(5), 'less than 2 bytes: 1'],
    [Buffer.of(4, 2), 'First byte does not equal 5'],
    [Buffer.of(5, 1), 'version is not 2'],
    [keytabOf(entry).subarray(0, -1), 'truncated'],
    [keytabOf(Buffer.of(0, 0, 0, 2, 255, 255)), 'truncated'],
    [keytabOf(Buffer.of(128, 0, 0, 0)), 'truncated'],
  ])('that is none is refused with the reason: %#', (bytes, reason) => {
    expect(() => readKeytab(bytes)).toThrow(reason);
  });
});
