#!/usr/bin/env node
/**
 * Compares the HTTP surface of two servers that speak the Vault API: which operations and request fields of the
 * reference does the subject lack? See USAGE below.
 */
import { randomBytes } from 'node:crypto';
import { parseArgs } from 'node:util';
import { warningsOf } from '../harness/call.mjs';

const USAGE = `Usage: surface.mjs --reference ADDR --subject ADDR --token TOKEN [options]

Mounts every built-in secrets engine and auth method of the reference on both servers, reads
sys/internal/specs/openapi of both, and prints by area what the subject lacks. What its
specification lacks is asked for by a real request before it counts as missing.

Use servers that you can throw away: the requests write, with a root token. Start both with
Raft storage and raw_storage_endpoint = true, or those paths are not compared.

  --reference ADDR       the server to measure against, such as http://127.0.0.1:8100
  --subject ADDR         the server that is measured
  --token TOKEN          a root token of both
  --subject-token TOKEN  the subject's, where it has another
  --only AREA,...        these areas alone: sys, identity, cubbyhole, kv1, kv2, the type of an
                         engine (pki), or auth/ and the type of a method (auth/jwt, auth/token)
  --verbose              also lists the operations of missing areas, and Enterprise stubs
  --json                 prints each operation as a line of JSON, in the place of the report
  --help

An operation is a path and a method. It passes if the subject serves it with all request fields.
Operations that the reference answers with "enterprise-only feature" are counted apart; fields for
features of Vault Enterprise (ENTERPRISE_FIELDS in this file) are not compared.
The last line is "N passed, N failed". Exit code: 0 if none failed, 1 if some did, 2 on an error.`;

/** Other names of a plugin that is compared under its first name. */
const ALIASES = new Set(['openldap', 'auth/oidc', 'auth/pcf']);
/** Areas that every server has mounted. */
const FIXED = { sys: 'sys', identity: 'identity', cubbyhole: 'cubbyhole', 'auth/token': 'auth/token' };
/** Requests that could stop the subject or lock us out. These are judged by the specifications alone. */
const NEVER_SENT =
  /^sys\/(seal|step-down|init|storage\/raft\/(bootstrap|join|remove-peer|snapshot(-force)?$)|leases\/revoke-(prefix|force))/;
/** Not compared: the parameter that chooses the operation, and the signed envelope of ACME, which no probe can enter. */
const NO_FIELDS = new Set(['list', 'payload', 'protected', 'signature']);
/** Fields that Vault Community lists for features of Vault Enterprise. They are not compared either. */
const ENTERPRISE_FIELDS = new RegExp(
  `^(${[
    '(read|recover)_snapshot_id|dr_operation_token|scim_client_id|current_billing_period',
    'allowed_managed_keys|managed_key_.*|identity_token_.*|disable_automated_rotation|rotation_(period|policy|schedule|window)',
    'hybrid_key_type_.*|iv|cmac|mac_length|signature_context',
    'unified_crl.*|.*cross_cluster.*|.*revocation_queue.*|tidy_cmpv2_nonce_store',
  ].join('|')})$`,
);
/** No type of field takes this value, so a server that knows the field complains about it. */
const ILL_TYPED = [[{ a: [] }]];
const UNKNOWN_FIELD = 'surface_unknown_field';

// ---------------------------------------------------------------- servers

class Server {
  #mounted = [];

  constructor(address, token) {
    this.address = address.replace(/\/$/, '');
    this.token = token;
  }

  async send(method, path, body) {
    const response = await fetch(`${this.address}/v1/${path}`, {
      method,
      headers: {
        'X-Vault-Token': this.token,
        'Content-Type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
      },
      body: body && JSON.stringify(body),
      redirect: 'manual',
      signal: AbortSignal.timeout(120_000),
    });
    const text = await response.text();
    const json = response.headers.get('Content-Type')?.includes('json') && text ? JSON.parse(text) : {};
    const warnings = warningsOf({ body: json, headers: response.headers });
    return { status: response.status, json, warnings, errors: (json.errors ?? []).join(' ') };
  }

  async read(path) {
    const { status, json, errors } = await this.send('GET', path);
    if (status !== 200) throw new Error(`${this.address} answers ${status} to ${path}: ${errors}`);
    return json;
  }

  /** @returns {Promise<boolean>} whether the area is there now */
  async mount({ mount, plugin }) {
    if (!plugin) return true;
    const path = mount.startsWith('auth/') ? `sys/${mount}` : `sys/mounts/${mount}`;
    const { status } = await this.send('POST', path, plugin);
    if (status < 300) this.#mounted.push(path);
    return status < 300;
  }

  async unmountAll() {
    for (const path of this.#mounted.splice(0)) await this.send('DELETE', path);
  }
}

/** @returns {Promise<{name: string, mount: string, plugin?: object}[]>} */
async function areasOf(reference) {
  const { detailed } = (await reference.read('sys/plugins/catalog')).data;
  const prefix = `surface-${randomBytes(3).toString('hex')}`;
  const builtIn = (kind) => detailed.filter(({ type, builtin }) => builtin && type === kind).map(({ name }) => name);
  // `database` is an engine, but the catalog lists only its drivers
  const engines = [...new Set([...builtIn('secret'), 'database'])].filter((type) => type !== 'kv').sort();
  return [
    ...Object.entries(FIXED).map(([name, mount]) => ({ name, mount })),
    ...['1', '2'].map((version) => ({
      name: `kv${version}`,
      mount: `${prefix}-kv${version}`,
      plugin: { type: 'kv', options: { version } },
    })),
    ...engines.map((type) => ({ name: type, mount: `${prefix}-${type}`, plugin: { type } })),
    ...builtIn('auth').map((type) => ({ name: `auth/${type}`, mount: `auth/${prefix}-${type}`, plugin: { type } })),
  ].filter(({ name }) => !ALIASES.has(name));
}

// ---------------------------------------------------------------- specifications

/** @returns {{method: string, path: string, fields: string[], stub: boolean}[]} paths are relative to the mount */
function operationsOf(specification, mount) {
  const resolve = (schema) => (schema?.$ref ? specification.components.schemas[schema.$ref.split('/').at(-1)] : schema);
  const operations = [];
  for (const [whole, item] of Object.entries(specification.paths)) {
    // `^.*$` and `role{path}` are patterns that Vault failed to write as paths
    if (!whole.startsWith(`/${mount}/`) || /\^|\w\{/.test(whole)) continue;
    const path = whole.slice(mount.length + 2).replace(/\/$/, '');
    for (const verb of ['get', 'post', 'patch', 'delete'].filter((name) => name in item)) {
      const { parameters = [], requestBody, operationId = '' } = item[verb];
      const query = parameters.filter((parameter) => parameter.in === 'query');
      const body = resolve(requestBody?.content?.['application/json']?.schema)?.properties ?? {};
      const fields = [...query.map(({ name }) => name), ...Object.keys(body)].filter((name) => !NO_FIELDS.has(name));
      const list = query.find(({ name }) => name === 'list');
      const methods = !list ? [verb.toUpperCase()] : list.required ? ['LIST'] : ['GET', 'LIST'];
      for (const method of methods)
        operations.push({ method, path, fields, stub: operationId.startsWith('enterprise-stub') });
    }
  }
  return operations;
}

const keyOf = ({ method, path }) => `${method} ${path.replace(/\{[^}]+\}/g, '{}')}`;

/** A path that can be sent: parameters get values that their patterns take. */
function examplePath(mount, path) {
  const examples = {
    exported: 'internal',
    urlbytes: '16',
    version: '1',
    source: 'platform',
    serial: '01:02',
    term: '1',
  };
  const valueOf = (name) =>
    examples[name] ?? (/(^|_)id$/.test(name) ? '00000000-0000-4000-8000-000000000000' : 'surface');
  return `${mount}/${path.replace(/\{([^}]+)\}/g, (_, name) => valueOf(name))}`;
}

// ---------------------------------------------------------------- real requests

const takesBody = (method) => method === 'POST' || method === 'PATCH';

function ask(server, method, path, field) {
  if (takesBody(method)) return server.send(method, path, field ? { [field]: ILL_TYPED } : {});
  return server.send(method, field ? `${path}?${field}=%5B%7B` : path);
}

const isUnserved = ({ status, errors }) =>
  status === 405 || (status === 404 && /unsupported path|no handler for route/.test(errors));

/** A field is unknown if the server answers it as it answers a name that nobody has. */
async function unknownFields(server, method, path, fields) {
  const answerTo = async (field) => {
    const { status, errors, warnings } = await ask(server, method, path, field);
    return `${status} ${errors} ${warnings}`.replace(new RegExp(`\\b${field}\\b`, 'g'), UNKNOWN_FIELD);
  };
  const unknown = [];
  for (const field of fields) {
    // asked anew each time, as a request may have made the object
    const control = await answerTo(UNKNOWN_FIELD);
    if (control.replace(new RegExp(`\\b${field}\\b`, 'g'), UNKNOWN_FIELD) === (await answerTo(field)))
      unknown.push(field);
  }
  return unknown;
}

/** @returns {Promise<{verdict: 'passed' | 'missing' | 'fields' | 'stub', lacking?: string[], served?: boolean}>} */
async function judge(operation, counterpart, { mount }, { reference, subject }) {
  const { method } = operation;
  const path = examplePath(mount, operation.path);
  const maySend = !NEVER_SENT.test(path);
  const served = counterpart !== undefined || (maySend && !isUnserved(await ask(subject, method, path)));
  if (operation.stub && /enterprise-only feature/.test((await ask(reference, method, path)).errors))
    return { verdict: 'stub', served };
  if (!served) return { verdict: 'missing' };
  const undeclared = operation.fields.filter(
    (field) => !counterpart?.fields.includes(field) && !ENTERPRISE_FIELDS.test(field),
  );
  const lacking = maySend ? await unknownFields(subject, method, path, undeclared) : undeclared;
  return lacking.length > 0 ? { verdict: 'fields', lacking } : { verdict: 'passed' };
}

async function compare(servers, only) {
  const all = await areasOf(servers.reference);
  const unknown = only?.filter((name) => !all.some((area) => area.name === name)) ?? [];
  if (unknown.length > 0)
    throw new Error(`no such area: ${unknown.join(', ')}; there are ${all.map(({ name }) => name).join(', ')}`);
  const areas = all.filter(({ name }) => !only || only.includes(name));
  for (const area of areas) {
    if (!(await servers.reference.mount(area))) throw new Error(`the reference does not mount ${area.name}`);
    area.mounted = await servers.subject.mount(area);
  }
  const wanted = await servers.reference.read('sys/internal/specs/openapi');
  const offered = await servers.subject.read('sys/internal/specs/openapi');
  for (const area of areas) {
    const counterparts = new Map(operationsOf(offered, area.mount).map((operation) => [keyOf(operation), operation]));
    // every text is a good value in a query, so no probe tells there; a field that POST takes counts for GET, too
    for (const operation of counterparts.values()) {
      if (operation.method === 'GET')
        operation.fields.push(...(counterparts.get(keyOf({ ...operation, method: 'POST' }))?.fields ?? []));
    }
    area.results = [];
    for (const operation of operationsOf(wanted, area.mount)) {
      const result = area.mounted
        ? await judge(operation, counterparts.get(keyOf(operation)), area, servers)
        : { verdict: 'missing' };
      area.results.push({ method: operation.method, path: operation.path, ...result });
    }
  }
  return areas;
}

// ---------------------------------------------------------------- report

const having = (results, verdict) => results.filter((result) => result.verdict === verdict);

function printFindings({ name, mounted, results }, verbose) {
  const lines = [];
  if (!mounted) lines.push(`cannot be mounted: ${results.length} operations`);
  if (mounted || verbose)
    lines.push(...having(results, 'missing').map(({ method, path }) => `missing  ${method} ${path}`));
  lines.push(
    ...having(results, 'fields').map(
      ({ method, path, lacking }) => `fields   ${method} ${path}: ${lacking.join(', ')}`,
    ),
  );
  if (verbose)
    lines.push(
      ...having(results, 'stub').map(
        ({ method, path, served }) => `stub     ${method} ${path}${served ? ' (served)' : ''}`,
      ),
    );
  if (lines.length > 0) console.log(`${name}\n${lines.map((line) => `  ${line}`).join('\n')}\n`);
}

function printTable(areas) {
  const row = (name, cells) => console.log(name.padEnd(18) + cells.map((cell) => String(cell).padStart(13)).join(''));
  const figures = (results) =>
    ['passed', 'missing', 'fields', 'stub'].map((verdict) => having(results, verdict).length);
  const all = areas.flatMap(({ results }) => results);
  row('area', ['passed', 'missing', 'lack fields', 'Enterprise']);
  for (const { name, results } of areas) row(name, figures(results));
  row('all', figures(all));
  const stubs = having(all, 'stub');
  console.log(
    `\nOf ${stubs.length} Enterprise-only operations the subject serves ${stubs.filter(({ served }) => served).length}; they do not count.`,
  );
}

async function main() {
  const text = { type: 'string' };
  const flag = { type: 'boolean' };
  const { values } = parseArgs({
    options: {
      reference: text,
      subject: text,
      token: text,
      'subject-token': text,
      only: text,
      verbose: flag,
      json: flag,
      help: flag,
    },
  });
  if (values.help) return console.log(USAGE);
  if (!values.reference || !values.subject || !values.token)
    throw new Error('--reference, --subject and --token are needed; see --help');
  const servers = {
    reference: new Server(values.reference, values.token),
    subject: new Server(values.subject, values['subject-token'] ?? values.token),
  };
  let areas;
  try {
    areas = await compare(servers, values.only?.split(','));
  } finally {
    for (const server of Object.values(servers)) await server.unmountAll();
  }
  if (values.json) {
    for (const { name, results } of areas)
      for (const result of results) console.log(JSON.stringify({ area: name, ...result }));
  } else {
    for (const area of areas) printFindings(area, values.verbose);
    printTable(areas);
  }
  const all = areas.flatMap(({ results }) => results);
  const failed = having(all, 'missing').length + having(all, 'fields').length;
  console.log(`${having(all, 'passed').length} passed, ${failed} failed`);
  process.exitCode = failed > 0 ? 1 : 0;
}

await main().catch((error) => {
  console.error(`surface: ${error.message}${error.cause ? ` (${error.cause.message})` : ''}`);
  process.exitCode = 2;
});
