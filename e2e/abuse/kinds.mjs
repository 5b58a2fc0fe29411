/**
 * What attackers do. A kind is a row: eight connections, none with a token, send its `piece` again and again. Kinds that aim at the same
 * part of the server are a family.
 *
 * - `name`     for `--only`, and in the table
 * - `what`     for people
 * - `piece`    makes the bytes (`pieces.mjs`); without it nothing is said
 * - `ahead`    the next piece does not wait for the answers to the one before
 * - `deaf`     answers are never read
 * - `once`     one piece, then the connection waits for its end
 * - `dripMs`   byte by byte, with so much time between them
 * - `bytes`    hangs up after so many
 * - `goneMs`   hangs up so long after connecting
 * - `tls`      goes to the listener with TLS, and hangs up after the handshake
 * - `shows`    makes the certificates that it shows there
 * - `records`  goes there as well, and sends the records that this makes with a `RecordWriter`, without end
 * - `burst`    collects those records, and sends them when three quarters of its time are over
 * - `plainToTls`   goes there as well, and speaks as it likes
 * - `uninspected`   goes to the TLS listener that requests no client certificate
 * - `connections`   in the place of eight
 */
import { constrainedChain, dearChain, ownCurveChain } from '@coffer/testing/certificates';
import { NUMBER, piece, post, request } from './pieces.mjs';

const MIB = 1024 * 1024;
/** Between two attempts of a kind that hangs up by itself. */
const SOON_MS = 50;

const login = post(`auth/userpass/login/${NUMBER}`, { password: 'x' });
const unwrap = post('sys/wrapping/unwrap', { token: `hvs.${NUMBER}` });
const get = (path, headers) => request(`GET ${path}`, { headers });
/** A flood of one small request, some of them under way on each connection. */
const flood = (text, copies = 16) => ({ piece: () => piece(text, copies) });
/** One large body after the other, to a path that takes fields from anybody. */
const bodies = (makeBody) => ({
  piece: () => piece(request('POST /v1/auth/userpass/login/x', { body: makeBody() })),
});

const NOBODY = { name: 'nobody', what: 'no attack: what the machine itself does to the figures', connections: 0 };

const PIPELINED = [
  {
    name: 'hang-up',
    what: 'logins, 20 MB pipelined, then gone',
    piece: () => piece(login, 500),
    ahead: true,
    bytes: 20 * MIB,
  },
  {
    name: 'hang-up-unwrap',
    what: 'wrapping tokens, 20 MB pipelined, then gone',
    piece: () => piece(unwrap, 500),
    ahead: true,
    bytes: 20 * MIB,
  },
  {
    name: 'hang-up-get',
    what: 'reads without a token, 20 MB pipelined, then gone',
    piece: () => piece(get('/v1/secret/data/a'), 500),
    ahead: true,
    bytes: 20 * MIB,
  },
  {
    name: 'unread',
    what: 'seal-status pipelined, answers never read',
    piece: () => piece(get('/v1/sys/seal-status'), 500),
    ahead: true,
    deaf: true,
  },
  {
    name: 'unread-large',
    what: 'OpenAPI pipelined, answers never read',
    piece: () => piece(get('/v1/sys/internal/specs/openapi'), 100),
    ahead: true,
    deaf: true,
  },
];

const LARGE_BODIES = [
  {
    name: 'stalled',
    what: '32 MB announced, all but one byte sent',
    once: true,
    piece: () =>
      piece(request('POST /v1/sys/wrapping/unwrap', { body: ' '.repeat(32 * MIB - 1), announced: 32 * MIB })),
  },
  {
    name: 'promised',
    what: '32 MB announced, nothing sent',
    once: true,
    piece: () => piece(request('POST /v1/sys/wrapping/unwrap', { announced: 32 * MIB })),
  },
  { name: 'largest', what: 'one text of 31 MB', ...bodies(() => JSON.stringify({ password: 'x'.repeat(31 * MIB) })) },
  {
    name: 'guest-largest',
    what: 'one text of 120 kB',
    ...bodies(() => JSON.stringify({ password: 'x'.repeat(120_000) })),
  },
  {
    name: 'chunked',
    what: '100,000 chunks of a byte',
    piece: () =>
      piece(
        request('POST /v1/sys/wrapping/unwrap', {
          headers: ['Transfer-Encoding: chunked'],
          announced: false,
          body: `${'1\r\n \r\n'.repeat(100_000)}0\r\n\r\n`,
        }),
      ),
  },
  {
    name: 'snapshot',
    what: 'snapshots of 32 MB to be restored',
    piece: () => piece(request('POST /v1/sys/storage/raft/snapshot', { body: '\x1f\x8b\x08'.padEnd(32 * MIB, '\0') })),
  },
];

const CRAFTED_BODIES = [
  {
    name: 'members',
    what: '249,000 texts in a list',
    ...bodies(() => JSON.stringify({ a: Array(249_000).fill('a') })),
  },
  {
    name: 'names',
    what: '240,000 names',
    ...bodies(() => `{${Array.from({ length: 240_000 }, (_, number) => `"n${number}":1`).join()}}`),
  },
  {
    name: 'some-members',
    what: '900 texts in a list, what a guest may send',
    ...bodies(() => JSON.stringify({ a: Array(900).fill('a') })),
  },
  { name: 'deep', what: 'lists in lists, 1 MB', ...bodies(() => `{"a":${'['.repeat(MIB / 2)}${']'.repeat(MIB / 2)}}`) },
  {
    name: 'as-deep-as-may-be',
    what: '300 lists in each other, 100 times',
    ...bodies(
      () =>
        `{"a":[${Array(100)
          .fill('['.repeat(298) + ']'.repeat(298))
          .join()}]}`,
    ),
  },
  {
    name: 'commas',
    what: 'a text of 8 MB of commas where a list is expected',
    piece: () => piece(post('sys/init', { secret_shares: 1, secret_threshold: 1, pgp_keys: 'a,'.repeat(4 * MIB) })),
  },
  {
    name: 'marks',
    what: 'a name with 32,000 accents, in the order that is dearest to sort',
    piece: () => {
      const username = `a${'\u0301'.repeat(16_000)}${'\u0323'.repeat(16_000)}`;
      const body = Buffer.from(JSON.stringify({ username, password: 'x' })).toString('latin1');
      return piece(request('POST /v1/auth/radius/login', { body, announced: body.length }));
    },
  },
  {
    name: 'form',
    what: 'a form of 200,000 fields',
    piece: () =>
      piece(
        request('POST /v1/auth/userpass/login/x', {
          headers: ['Content-Type: application/x-www-form-urlencoded'],
          body: 'a=b&'.repeat(200_000),
        }),
      ),
  },
];

const CONNECTIONS = [
  {
    name: 'slow-head',
    what: 'a head, a byte each 100 ms',
    dripMs: 100,
    piece: () => piece(get('/v1/sys/health', [`X-Slow: ${'x'.repeat(8000)}`])),
  },
  { name: 'idle', what: 'more connections than the server has descriptors, refilled', connections: 1500 },
  { name: 'connect', what: 'connects and closes', goneMs: 0 },
  { name: 'tls', what: 'TLS handshakes', tls: true },
  { name: 'certificates', what: 'certificates that are dear to check', tls: true, shows: () => dearChain(70) },
  { name: 'own-curves', what: 'keys that bring their own curve', tls: true, shows: () => ownCurveChain(5, true) },
  { name: 'constraints', what: 'names and constraints', tls: true, shows: () => constrainedChain(1000, 300) },
  { name: 'hidden-names', what: 'names in pieces', tls: true, shows: () => constrainedChain(700, 14, true) },
  {
    name: 'new-keys',
    what: 'new TLS keys',
    records: (writer) => Array.from({ length: 1000 }, () => writer.newKeys()),
  },
  {
    name: 'key-update-burst',
    what: 'KeyUpdate records, prepared on all connections and then sent at once',
    burst: true,
    records: (writer) => Array.from({ length: 100 }, () => writer.newKeys()),
  },
  {
    name: 'crumbs',
    what: 'requests whose letters are TLS records, as many as may be',
    records: (writer) =>
      [...get('/v1/secret/data/a', [`X-Long: ${'x'.repeat(950)}`])].map((letter) => writer.data(letter)),
  },
  {
    name: 'not-tls',
    what: 'half a ClientHello to the TLS listener',
    plainToTls: true,
    once: true,
    piece: () => ({ bytes: Buffer.from('160301020001000001fc0303', 'hex'), answers: 1, marks: [] }),
  },
];

const UNINSPECTED_TLS = CONNECTIONS.filter(({ tls, shows, records }) => (tls && !shows) || records).map((kind) => ({
  ...kind,
  name: `uninspected-${kind.name}`,
  uninspected: true,
}));

const CREDENTIALS = [
  { name: 'logins', what: 'userpass, always a new name', ...flood(login) },
  {
    name: 'logins-one-name',
    what: 'userpass, always one name that there is',
    ...flood(post('auth/userpass/login/victim', { password: NUMBER })),
  },
  {
    name: 'logins-gone',
    what: 'userpass, gone after 50 ms',
    piece: () => piece(login),
    once: true,
    goneMs: SOON_MS,
  },
  {
    name: 'approle',
    what: 'approle, ids that nobody has',
    ...flood(post('auth/approle/login', { role_id: NUMBER, secret_id: NUMBER })),
  },
  {
    name: 'tokens',
    what: 'invented tokens',
    ...flood(get('/v1/secret/data/good-1', [`X-Vault-Token: hvs.${NUMBER}`])),
  },
  { name: 'unwrap', what: 'invented wrapping tokens', ...flood(unwrap) },
];

const OPERATORS = [
  {
    name: 'unseal',
    what: 'shares that are none',
    ...flood(post('sys/unseal', { key: Buffer.alloc(33, 7).toString('base64') })),
  },
  {
    name: 'rekey',
    what: 'begins rekeying',
    ...flood(post('sys/rekey/init', { secret_shares: 1, secret_threshold: 1 })),
  },
  { name: 'generate-root', what: 'begins generating a root token', ...flood(post('sys/generate-root/attempt', {})) },
  { name: 'init', what: 'initialises', ...flood(post('sys/init', { secret_shares: 1, secret_threshold: 1 })) },
  {
    name: 'join',
    what: 'has the node join another cluster',
    ...flood(post('sys/storage/raft/join', { leader_api_addr: 'http://127.0.0.1:1' })),
  },
];

const READS = [
  { name: 'health', what: 'sys/health', ...flood(get('/v1/sys/health')) },
  { name: 'seal-status', what: 'sys/seal-status', ...flood(get('/v1/sys/seal-status')) },
  { name: 'openapi', what: 'the OpenAPI document', ...flood(get('/v1/sys/internal/specs/openapi'), 1) },
  { name: 'help', what: 'help for a path', ...flood(get('/v1/sys/mounts?help=1')) },
  { name: 'missing', what: 'paths that do not exist', ...flood(get(`/v1/${NUMBER}`)) },
  { name: 'redirects', what: 'pages that lead elsewhere', ...flood(get('/')) },
  {
    name: 'preflight',
    what: 'CORS preflights',
    ...flood(
      request('OPTIONS /v1/secret/data/a', {
        headers: [`Origin: http://${NUMBER}.example`, 'Access-Control-Request-Method: POST'],
      }),
    ),
  },
];

const LETTERS = String.fromCodePoint(...Array.from({ length: 1600 }, (_, number) => 0x4e00 + number));

const HEADS = [
  {
    name: 'headers',
    what: 'heads of 15 kB in 700 headers',
    ...flood(
      get(
        '/v1/secret/data/a',
        Array.from({ length: 700 }, (_, number) => `X-H-${number}: ${'h'.repeat(8)}`),
      ),
      4,
    ),
  },
  {
    name: 'header',
    what: 'a header of 15 kB',
    ...flood(get('/v1/secret/data/a', [`X-Vault-Token: ${'h'.repeat(15_000)}`]), 4),
  },
  {
    name: 'host',
    what: 'an origin whose host has 1,600 different letters',
    ...flood(get('/ui/v1/sys/health', ['X-Coffer-Session: idle', `Origin: http://${encodeURIComponent(LETTERS)}`]), 4),
  },
  { name: 'query', what: 'a query of 3,700 parameters', ...flood(get(`/v1/secret/data/a?${'a=1&'.repeat(3700)}`), 4) },
  { name: 'path', what: 'a path of 7,000 segments', ...flood(get(`/v1/secret/data/${'a/'.repeat(7000)}b`), 4) },
  {
    name: 'escaped-path',
    what: 'a path of 4,900 escaped characters',
    ...flood(get(`/v1/secret/data/${'%61'.repeat(4900)}`), 4),
  },
];

/** The kinds of a family take turns while it attacks. */
export const FAMILIES = [
  { ...NOBODY, kinds: [NOBODY] },
  { name: 'pipelined', what: 'requests that do not wait for the answers before them', kinds: PIPELINED },
  { name: 'large-bodies', what: 'bodies that are large, or never end', kinds: LARGE_BODIES },
  { name: 'crafted-bodies', what: 'bodies that are dear to read', kinds: CRAFTED_BODIES },
  { name: 'connections', what: 'connections that are slow, many or short', kinds: CONNECTIONS },
  { name: 'uninspected-tls', what: 'TLS where no client certificate is requested', kinds: UNINSPECTED_TLS },
  { name: 'credentials', what: 'logins and invented tokens', kinds: CREDENTIALS },
  { name: 'operators', what: "operators' endpoints that ask for no token", kinds: OPERATORS },
  { name: 'reads', what: 'all that anybody may read', kinds: READS },
  { name: 'heads', what: 'heads that are dear to read', kinds: HEADS },
];

export const KINDS = FAMILIES.flatMap(({ kinds }) => kinds);
