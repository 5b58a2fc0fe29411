import { plainValue, parseHclOrJson } from '@coffer/hcl';
import { decodeHcl } from './decode-hcl.ts';

const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');
const read = (bytes: Buffer): unknown => plainValue(parseHclOrJson(decodeHcl(bytes, 'f.hcl')));

describe('a saved configuration', () => {
  it.each([
    ['UTF-16 with CRLF', Buffer.from('\uFEFF# one\r\na = ["é"]\r\n', 'utf16le')],
    ['CR for line ends', Buffer.from('# one\ra = ["é"]\r')],
    ['JSON with trailing commas', Buffer.from('{"a": ["é",],}')],
  ])('is read from %s', (_name, bytes) => {
    expect(read(bytes)).toEqual({ a: ['é'] });
  });

  it.each(['a = "\xe9"', '# r\xe9seau\na = 1'])('is rejected for %j in Latin-1', (text) => {
    expect(() => read(latin1(text))).toThrow(/^f\.hcl: it is not valid UTF-8/);
  });
});
