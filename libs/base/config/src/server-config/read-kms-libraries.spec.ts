import { parseServerConfig } from './load-server-config.ts';

const parse = (text: string) => parseServerConfig(`storage "inmem" {}\nlistener "tcp" { tls_disable = true }\n${text}`);
const VALID = 'kms_library "pkcs11" { name = "Luna" library = "/a.so" }\n';

describe('kms_library', () => {
  it('names a library', () =>
    expect(parse(VALID)).toMatchObject({ kmsLibraries: { luna: { library: '/a.so' } }, notes: [] }));

  it('reads hide_node_symbols', () => {
    const config = parse(VALID.replace('}', 'hide_node_symbols = false }'));
    expect(config).toMatchObject({ kmsLibraries: { luna: { hidesNodeSymbols: false } }, notes: [] });
  });

  it.each([VALID + VALID, VALID.replace('pkcs11', 'other'), 'kms_library "pkcs11" {}', 'kms_library { name = "a" }'])(
    'warns of an invalid block, with which earlier releases started: %#',
    (text) => expect(parse(text).notes).toMatchObject([{ key: 'kms_library', kind: 'not-in-effect' }]),
  );
});
