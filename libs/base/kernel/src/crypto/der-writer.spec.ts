import { generalizedTime, time } from './der-writer.ts';

const read = (element: Buffer): [tag: number | undefined, text: string] => [element[0], element.toString('latin1', 2)];

describe('times in DER', () => {
  it.each([
    ['2049-12-31T23:59:59.999Z', 0x17, '491231235959Z'],
    ['2050-01-01T00:00:00.000Z', 0x18, '20500101000000Z'],
    ['1949-12-31T23:59:59.000Z', 0x18, '19491231235959Z'],
    ['1950-01-01T00:00:00.000Z', 0x17, '500101000000Z'],
    ['1969-12-31T23:59:59.500Z', 0x17, '691231235959Z'],
    ['1970-01-01T00:00:00.500Z', 0x17, '700101000000Z'],
  ])('write %s by its own second, also the next time', (text, tag, digits) => {
    for (let again = 0; again < 2; again++) expect(read(time(Date.parse(text)))).toEqual([tag, digits]);
  });

  it('have all digits of the year in the general form, also behind the short one', () => {
    const ms = Date.parse('2030-02-03T04:05:06Z');
    expect([time(ms), generalizedTime(ms)].map(read)).toEqual([
      [0x17, '300203040506Z'],
      [0x18, '20300203040506Z'],
    ]);
  });
});
