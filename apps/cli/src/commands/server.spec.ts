import { isPlainServerStart } from './server.ts';

describe('a plain start of a server', () => {
  it.each(['server', 'server -dev', 'server --config=a.hcl -log-level debug', 'server -config a.hcl'])(
    'is "%s"',
    (line) => expect(isPlainServerStart(line.split(' '))).toBe(true),
  );

  it.each(['', 'status', '-dev server', 'server -h', 'server -dev --help', 'server -format=json', 'server -devil'])(
    'is not "%s"',
    (line) => expect(isPlainServerStart(line.split(' '))).toBe(false),
  );
});
