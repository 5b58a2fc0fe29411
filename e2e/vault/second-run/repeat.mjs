/** Replays a conversation as a setup script that runs twice would, and as a tool that writes back what it has read. */
import { isDeepStrictEqual } from 'node:util';
import { normalise } from '../../conformance/placeholders.mjs';
import { lookup, send } from '../../conformance/replay.mjs';

/** Paths that use a configuration, or rotate a key on purpose. They are sent only for what later steps take from them. */
const OPERATION = new RegExp(
  `(^|/)(${[
    'login|create(-orphan)?|(lookup|renew|revoke|capabilities)[\\w-]*|wrapping|tidy[\\w-]*|validate|audit-hash|reload',
    'issue|sign[\\w-]*|verify|encrypt|decrypt|rewrap|datakey|hmac|hash|random|code|creds|csr|check-(in|out)|ocsp',
    'rotate-r\\w+|rekey|generate-root|remount',
  ].join('|')})(/|$)`,
);
/** Where the effect of a write is read, if not at its own path. */
const READ_AT = [
  [/^([^/]+)\/(root|intermediate|issuers)\/.*/, '$1/config/issuers'],
  [/^([^/]+)\/keys\/(generate\/\w+|import)$/, '$1/config/keys'],
  [/^(.+\/keys\/[^/]+)\/(config|import|import_version|rotate|trim|set-certificate)$/, '$1'],
  [/^([^/]+)\/restore\/(.+)/, '$1/keys/$2'],
];
const AS_IT_IS = { ignore: [], unordered: [], x509: [], sshcert: [] };
const WRITE_COUNTERS = ['modify_index', 'current_metadata_version'];
const WRITES = ['POST', 'PUT', 'PATCH'];

async function request(step, context) {
  const { status, text } = await send(step, context);
  return { isAccepted: status < 300, json: text.startsWith('{') ? JSON.parse(text) : {} };
}

function capture(step, { json }, { variables }) {
  for (const [name, path] of Object.entries(step.captures))
    variables[name] = lookup(json, path) ?? variables[name] ?? 'missing';
}

/** The values of a response by their dotted names. Empty values are left out: clients treat them all as not set. */
function flatten(value, name = '') {
  if (value === undefined || value === null || value === '') return [];
  if (typeof value !== 'object') return [[name, value]];
  if (Array.isArray(value) && typeof value[0] !== 'object') return value.length > 0 ? [[name, value.toSorted()]] : [];
  return Object.entries(value).flatMap(([key, inner]) => flatten(inner, name ? `${name}.${key}` : key));
}

/** The new values of the fields that differ between two reads. A replaced key or ID shows as its placeholder. */
function changesBetween(before, after) {
  const [old, now] = [new Map(flatten(before)), new Map(flatten(after))];
  return Object.fromEntries(
    [...new Set([...old.keys(), ...now.keys()])]
      .filter((name) => !WRITE_COUNTERS.includes(name) && !isDeepStrictEqual(old.get(name), now.get(name)))
      .map((name) => [name, normalise(now.get(name) ?? null, {}, AS_IT_IS)])
      .filter(([, value]) => value !== '<time>' && value !== '<epoch>'),
  );
}

/** @returns {AsyncIterable<[string, object]>} the outcome of each way to send an accepted write again */
async function* repeat(step, context) {
  const path = READ_AT.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), step.path);
  const read = async () => (await request({ ...step, method: 'GET', path, body: undefined }, context)).json.data;
  const outcome = ({ isAccepted, json }, before, after) => ({
    fields: { accepted: isAccepted, ...changesBetween(before, after) },
    errors: json.errors ?? [],
  });
  const first = await read();
  const repeated = await request(step, context);
  const second = await read();
  yield ['twice', outcome(repeated, first, second)];
  if (!second || path !== step.path || step.method === 'PATCH') return;
  const written = await request({ ...step, body: JSON.stringify(second) }, context);
  yield ['written back', outcome(written, second, await read())];
  // Later steps need the credentials, which no read returns.
  if (repeated.isAccepted && written.isAccepted) await request(step, context);
}

/**
 * @param {{addr: string, token: string, variables: Record<string, string>}} server
 * @returns {Promise<Map<string, {fields: object, errors: string[]}>>} outcomes by `LINE PATH twice` or `LINE PATH written back`
 */
export async function repeatWrites({ steps }, server) {
  const context = { ...server, variables: { ...server.variables } };
  const outcomes = new Map();
  for (const step of steps) {
    const isConfiguration = WRITES.includes(step.method) && !OPERATION.test(step.path);
    const isNeeded = isConfiguration || step.method === 'DELETE' || Object.keys(step.captures).length > 0;
    if (!isNeeded || step.status >= 300) continue;
    const response = await request(step, context);
    capture(step, response, context);
    if (!isConfiguration || !response.isAccepted || step.token !== undefined || step.headers['X-Vault-Wrap-TTL'])
      continue;
    for await (const [way, outcome] of repeat(step, context)) outcomes.set(`${step.line} ${step.path} ${way}`, outcome);
  }
  return outcomes;
}
