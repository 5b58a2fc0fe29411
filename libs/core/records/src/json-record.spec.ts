import { encodeJson, parseFrozen } from './json-record.ts';

describe('encodeJson', () => {
  it('keeps records out of the memory that other buffers share', () => {
    const neighbours = Array.from({ length: 3 }, () => {
      encodeJson({ secret: 'canary' });
      return Buffer.from('an entry of the log');
    });
    for (const { buffer } of neighbours) expect(Buffer.from(buffer).includes('{"secret":"canary"}')).toBe(false);
  });

  it('gives each record its own bytes, whatever its length and its characters', () => {
    const values = Array.from({ length: 300 }, (_, at) => 'é\u{1f511}\ud800x'.repeat(at * 2));
    expect(values.map(encodeJson).map(parseFrozen)).toEqual(values);
  });
});
