import { plainValue, parseHclOrJson } from '@coffer/hcl';
import { decodeHcl } from './decode-hcl.ts';

const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');
const read = (bytes: Buffer): unknown => plainValue(parseHclOrJson(decodeHcl(bytes, 'f.hcl')));

describe('a saved configuration', () => {
  it.each([
    ['UTF-16 with CRLF', Buffer.from('\uFEFF# one\r\na = ["é"]\r\n', 'utf16le')],
    ['CR for line ends', Buffer.from('# one\ra = ["é"]\r')],
    ['Latin-1 in comments', Buffer.concat([latin1('/* \xe9 */'), Buffer.from('a = ["é"]'), latin1(' # r\xe9seau')])],
    ['JSON with trailing commas', Buffer.from('{"a": ["é",],}')],
  ])('is read from %s', (_name, bytes) => {
    expect(read(bytes)).toEqual({ a: ['é'] });
  });

  it('keeps the letters of a comment in Latin-1', () => {
    expect(decodeHcl(latin1('# r\xe9seau\n'), 'f.hcl')).toBe('# réseau\n');
  });

  it.each(['\na = "# \xe9"', '\n\xe9 = 1', 'a = <<E\n# \xe9\nE\n', '{\n"a": "\xe9"}'])('is rejected for %j', (text) => {
    expect(() => read(latin1(text))).toThrow(/^f\.hcl: line 2 is not valid UTF-8/);
  });
});
