import { ConfigError } from '@coffer/hcl';
import { parseServerConfig } from './load-server-config.ts';
import type { ListenerConfig, ServerConfig } from './server-config.ts';

const STORAGE = 'storage "inmem" {}\n';
const parse = (text: string): ServerConfig => parseServerConfig(text, 'f.hcl');
const listener = (text: string): ListenerConfig => {
  const [only] = parse(`listener "tcp" { tls_disable = true\n${text} }\n${STORAGE}`).listeners;
  if (!only) throw new Error('no listener');
  return only;
};
const notes = (config: ServerConfig): readonly string[] =>
  config.notes.map(({ key, kind, position: { line, column } }) => `${String(line)}:${String(column)} ${kind} ${key}`);

function complaint(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
  throw new Error('nothing was refused');
}

describe('listener "tcp"', () => {
  it.each([['10.0.0.1:8200'], ['[::]:8200'], [':8200'], ['localhost:0']])('takes the address %s', (address) => {
    expect(listener(`address = "${address}"`).address).toBe(address);
  });

  it.each(['10.0.0.1', 'a:65536', '::1', 'https://a:1', '[::1:1', 'a b:1', 'a:1/'])(
    'refuses the address %j',
    (address) => {
      expect(complaint(() => listener(`address = "${address}"`))).toContain('2:11: address: expected host:port');
      expect(complaint(() => listener(`cluster_address = "${address}"`))).toContain('cluster_address: expected');
    },
  );

  it('reads limits and times', () => {
    const text =
      'max_request_size = "1024"\nmax_request_duration = "2m"\nhttp_idle_timeout = "1m"\nhttp_read_header_timeout = 5\nhttp_read_timeout = "20s"\nhttp_write_timeout = "3m"\nmax_request_json_depth = 9';
    expect(listener(text)).toMatchObject({
      requestBytesMax: 1024,
      requestDurationSecondsMax: 120,
      idleTimeoutSeconds: 60,
      readHeaderTimeoutSeconds: 5,
      readTimeoutSeconds: 20,
      writeTimeoutSeconds: 180,
      jsonDepthMax: 9,
    });
  });

  it('opens endpoints without a token only where it says so in so many words', () => {
    expect(listener('').opens).toBeUndefined();
    expect(listener('disable_unauthed_rekey_endpoints = true').opens).toBeUndefined();
    expect(listener('disable_unauthed_rekey_endpoints = false').opens).toEqual(['unauthenticated-rekey']);
    expect(listener('disable_unauthed_generate_root_endpoints = "false"').opens).toEqual([
      'unauthenticated-generate-root',
    ]);
    expect(complaint(() => listener('disable_unauthed_rekey_endpoints = "no"'))).toContain('expected true or false');
  });

  it('closes endpoints only where it disables them explicitly', () => {
    expect(listener('').closes).toBeUndefined();
    expect(listener('disable_unauthed_rekey_endpoints = false').closes).toBeUndefined();
    expect(listener('disable_unauthed_rekey_endpoints = true').closes).toEqual(['unauthenticated-rekey']);
    expect(listener('disable_unauthed_generate_root_endpoints = true').closes).toEqual([
      'unauthenticated-generate-root',
    ]);
  });

  it('reads trusted proxies, and refuses what is neither an address nor a block of them', () => {
    expect(listener('x_forwarded_for_authorized_addrs = "10.0.0.0/8, ::1"').forwardedFor).toEqual({
      authorizedCidrs: ['10.0.0.0/8', '::1'],
      hopSkips: 0,
      rejectNotPresent: true,
      rejectNotAuthorized: true,
    });
    for (const wrong of ['10.0.0.0/33', 'proxy', '10.0.0', '::/129', '1.2.3.4/8/8', '10.0.0.0/'])
      expect(complaint(() => listener(`x_forwarded_for_authorized_addrs = ["${wrong}"]`))).toContain(
        `found "${wrong}"`,
      );
  });

  it('reads whom to believe the PROXY protocol', () => {
    const config = parse(`listener "tcp" { tls_disable = 1\nproxy_protocol_behavior = "use_always" }\n${STORAGE}`);
    expect(notes(config)).toEqual([]);
    expect(complaint(() => listener('proxy_protocol_behavior = "allow_authorized"'))).toContain(
      'needs proxy_protocol_authorized_addrs',
    );
  });

  it.each([
    'custom_response_headers { "default" = { "X-A" = ["1", " ", "2, 3"], x-b = "c" } }',
    'custom_response_headers { default { "X-A" = ["1", "2, 3"]\nX-B = ["c"] } }',
    'custom_response_headers = [{ default = [{ "X-A" = ["1", "2, 3"]\nX-B = ["c"] }] }]',
  ])('reads headers for all answers from %s', (text) => {
    expect(listener(text).responseHeaders).toEqual({ default: { 'x-a': '1; 2, 3', 'x-b': 'c' } });
  });

  it('reads headers for some answers, also in JSON', () => {
    const wanted = { default: { a: '1' }, '4xx': { a: '2', b: '3' }, '404': { a: '4' } };
    const text =
      'custom_response_headers { default = { A = ["1"] } "4xx" = { A = ["2"] B = ["3"] } "404" { a = ["4"] } }';
    const config = parse(`listener "tcp" { tls_disable = 1\n${text} }\n${STORAGE}`);
    expect(config.listeners[0]?.responseHeaders).toEqual(wanted);
    expect(notes(config)).toEqual([]);
    const json = { A: ['2'], B: ['3'] };
    const headers = { default: { A: ['1'] }, '4xx': json, '404': { a: ['4'] } };
    const listeners = { tcp: { tls_disable: true, custom_response_headers: headers } };
    expect(
      parse(JSON.stringify({ listener: listeners, storage: { inmem: {} } })).listeners[0]?.responseHeaders,
    ).toEqual(wanted);
  });

  it.each(['Content-Length', 'transfer-encoding', 'Connection', 'Upgrade', 'X-Vault-Token'])(
    'leaves out the reserved header %s, with a note',
    (name) => {
      const headers = `custom_response_headers { "404" { ${name} = ["a"] B = ["b"] } }`;
      const config = parse(`listener "tcp" { tls_disable = true ${headers} }\n${STORAGE}`);
      expect(config.listeners[0]?.responseHeaders).toEqual({ 404: { b: 'b' } });
      expect(config.notes).toMatchObject([{ key: name, kind: 'not-in-effect' }]);
    },
  );

  it('refuses headers for what is no status, and names and values that cannot be sent', () => {
    const refused = (text: string): string => complaint(() => listener(`custom_response_headers { ${text} }`));
    for (const wrong of ['nope', '"600"', '"2XX"', '"20"', '"4xxx"', '"099"'])
      expect(refused(`${wrong} {}`)).toContain('expected "default", or a status');
    expect(refused('default { "a b" = ["a"] }')).toContain('expected a header name');
    expect(refused(String.raw`default { a = ["b\r\nc: d"] }`)).toContain('characters that are not allowed in a header');
    expect(refused('default { a = [1] }')).toContain('expected a list of strings');
  });

  const tls = (text: string): ListenerConfig['tls'] =>
    parse(`listener "tcp" { tls_cert_file = "c"\ntls_key_file = "k"\n${text} }\n${STORAGE}`).listeners[0]?.tls;

  it('reads TLS, in Go’s names', () => {
    expect(tls('')).toEqual({
      certFile: 'c',
      keyFile: 'k',
      clientCertificates: 'when-wanted',
      minVersion: 'TLSv1.2',
    });
    expect(
      tls(
        'tls_min_version = "tls12"\ntls_max_version = "TLS13"\ntls_require_and_verify_client_cert = "1"\ntls_cipher_suites = "TLS_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"',
      ),
    ).toMatchObject({
      maxVersion: 'TLSv1.3',
      clientCertificates: 'required',
      ciphers: 'ECDHE-RSA-AES128-GCM-SHA256',
    });
  });

  it.each([
    ['tls_min_version = "ssl3"', 'tls_min_version: expected one of tls10, tls11, tls12, tls13'],
    ['tls_max_version = "tls11"', 'tls_max_version: expected tls12 or later'],
    ['tls_cipher_suites = "RC4"', 'tls_cipher_suites: unknown cipher suite "RC4"'],
    ['tls_cipher_suites = "toString"', 'tls_cipher_suites: unknown cipher suite "toString"'],
    ['tls_require_and_verify_client_cert = 1\ntls_disable_client_certs = 1', 'contradicts'],
  ])('refuses %j', (text, expected) => {
    expect(complaint(() => tls(text))).toContain(expected);
  });

  it('needs a certificate, or to be told that there is none', () => {
    expect(complaint(() => parse(`listener "tcp" {}\n${STORAGE}`))).toContain(
      'expected tls_cert_file and tls_key_file',
    );
  });
});
