/** Runs sections of the document in a sandbox; sandboxes.mjs sends their names, and gets a message for each result. */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { expectations } from './expectations.mjs';
import { parseDocument } from './parse.mjs';
import { Server } from './server.mjs';
import { AWS, KUBERNETES, Missing, Services } from './services.mjs';
import { Shell, quote } from './shell.mjs';
import { notRefused } from './checks/common.mjs';

const SECONDS_FOR_A_CHECK = 400;
const ADDRESS = 'http://127.0.0.1:8200';
const HOME = '/root/document';
const [task] = await once(process, 'message');
const sections = parseDocument(readFileSync(task.document, 'utf8'));

/** The time that registries took so far: no check is late because of them. */
const fetching = { beforeMs: 0, since: undefined };
const fetchingMs = () => fetching.beforeMs + (fetching.since === undefined ? 0 : performance.now() - fetching.since);

/** Asks outside of the sandbox, where registries can be reached. @returns {Promise<string>} a program (packages.mjs) */
async function fetched(name, text) {
  fetching.since = performance.now();
  process.send({ wants: name, text });
  const [{ path, missing, failed }] = await once(process, 'message');
  fetching.beforeMs = fetchingMs();
  fetching.since = undefined;
  if (missing) throw new Missing(missing);
  if (failed) throw new Error(failed);
  return path;
}

// ---------------------------------------------------------------- the environment of all commands

mkdirSync('/usr/local/bin', { recursive: true });
writeFileSync('/usr/local/bin/vault', `#!/bin/sh\nexec ${quote(task.program)} "$@"\n`, { mode: 0o755 });
for (const address of ['10.0.0.5/32', '192.168.1.7/32', '192.168.2.7/32'])
  spawnSync('ip', ['addr', 'add', address, 'dev', 'lo']); // clients from elsewhere
const services = new Services('/run/services', fetched);
const environment = {
  ...Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !/^(VAULT|BAO|COFFER|AWS|KUBERNETES|PG)_?/.test(name)),
  ),
  PATH: `/usr/local/bin:${process.env.PATH}:/usr/sbin`,
  HOME,
  TZ: 'UTC',
  LC_ALL: 'C.UTF-8',
  ...services.environment,
  KUBERNETES_PORT_443_TCP_ADDR: KUBERNETES,
  ...Object.fromEntries(
    ['AWS_ENDPOINT_URL', 'AWS_ENDPOINT_URL_IAM', 'AWS_ENDPOINT_URL_STS', 'AWS_ENDPOINT_URL_KMS'].map((name) => [
      name,
      AWS,
    ]),
  ),
  AWS_REGION: 'us-east-1',
  AWS_DEFAULT_REGION: 'us-east-1',
  AWS_ACCESS_KEY_ID: 'AKIAIOSFODNN7EXAMPLE',
  AWS_SECRET_ACCESS_KEY: 'wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY',
};
mkdirSync(HOME, { recursive: true });

// ---------------------------------------------------------------- servers

const config = (name) => `storage "raft" {
  path = "/vault/${name}"
  node_id = "${name}"
}
listener "tcp" {
  address = "127.0.0.1:8200"
  cluster_address = "127.0.0.1:8201"
  tls_disable = true
}
api_addr = "${ADDRESS}"
cluster_addr = "https://127.0.0.1:8201"
disable_mlock = true
ui = true
telemetry {
  prometheus_retention_time = "30s"
  disable_hostname = true
}
${task.setting ?? ''}
`;

/** What the hardening script takes for granted: methods to disable, an engine and a method to configure, its variables. */
async function beforeHardening(server) {
  mkdirSync('/vault/logs', { recursive: true });
  writeFileSync('/vault/logs/audit.log', '');
  services.sql("ALTER ROLE vault PASSWORD 'vaultpassword'");
  for (const path of ['userpass', 'github', 'okta'])
    await notRefused(server.api('POST', `sys/auth/${path}`, { body: { type: path } }));
  await server.api('POST', 'sys/auth/kubernetes', { body: { type: 'kubernetes' } });
  await server.api('POST', 'sys/mounts/database', { body: { type: 'database' } });
  return {
    DB_VAULT_PASSWORD: 'vaultpassword',
    K8S_HOST: `https://${KUBERNETES}:443`,
    K8S_TOKEN: services.serviceAccountToken,
    K8S_CA_CERT: services.ca,
  };
}

const stages = new Map();
let current;

/** The server of that name with a shell, started or started again; the one that ran before it is stopped. */
async function stage(name) {
  if (current?.name === name) return current;
  await current?.server?.stop();
  current = stages.get(name);
  if (current?.failed) throw current.failed;
  if (current) {
    await current.server.start();
    await current.server.unseal();
    return current;
  }
  current = { name, kept: {}, cwd: join(HOME, name) };
  stages.set(name, current);
  try {
    current.server = new Server({ name, config: config(name), address: ADDRESS, env: environment });
    mkdirSync(`/vault/${name}`, { recursive: true });
    await current.server.start();
    await current.server.initialise();
    await current.server.unseal();
    // as a section of the document enables it
    if (name === 'main' && !task.sections.includes('secrets-engines/1-key-value-store-v2'))
      await notRefused(current.server.api('POST', 'sys/mounts/secret', { body: { type: 'kv-v2' } }));
    const variables = name.startsWith('hardening') ? await beforeHardening(current.server) : {};
    current.env = { ...environment, ...variables, VAULT_ADDR: ADDRESS, VAULT_TOKEN: current.server.token };
    current.shell = new Shell(`/run/shell/${name}`, current.env, current.cwd);
  } catch (error) {
    current.failed = error;
    throw error;
  }
  return current;
}

/** For sections that bring a server of their own: a shell that knows of none. */
async function withoutServer(name) {
  await current?.server?.stop();
  const cwd = join(HOME, name.replaceAll('/', '-'));
  const env = { ...environment, VAULT_DEV_ROOT_TOKEN_ID: 'dev-only-token' };
  current = {
    name,
    kept: {},
    cwd,
    env,
    server: new Server({ name: 'own', address: ADDRESS, env }),
    shell: new Shell(`/run/shell/${name}`, env, cwd),
  };
  return current;
}

// ---------------------------------------------------------------- items

const lastLine = (text) => text.trim().split('\n').at(-1).trim();
const firstLine = (item) =>
  item.name ?? (item.kind === 'sample' ? 'the sample' : item.text.split('\n')[0].replace(/ [\\{]$/, ''));

const isWanted = (id) => !task.only || id.includes(task.only);
const shown = new Set();

/** Sends a result, and prints it at once: several sandboxes print side by side. */
function show(result) {
  process.send({ result });
  const { state, id, part, title, code, error, lacks, replaced, logs } = result;
  const said = part ? `${title}: ${part}` : title;
  const lines = [lacks ? `${state}: needs ${lacks}  ${id}  ${said}` : `${state.padEnd(4)}  ${id}  ${said}`];
  for (const replacement of replaced ?? []) {
    if (shown.has(replacement)) continue; // once for all parts of an item
    shown.add(replacement);
    const [from, to, reason] = replacement;
    lines.push(`      with ${from.trim()} replaced by ${String(to).trim().slice(0, 50)}: ${reason}`);
  }
  if (error) lines.push(`      ${code ? `exit code ${code}: ` : ''}${error.replace(/\s*\n\s*/g, ' ').slice(0, 400)}`);
  if (logs) lines.push(logs);
  console.log(lines.join('\n'));
}

async function limited(promise, seconds = SECONDS_FOR_A_CHECK) {
  let timer;
  const late = new Promise((_, reject) => {
    const wait = (ms, countedMs) => {
      timer = setTimeout(() => {
        const fetchedMs = fetchingMs() - countedMs;
        if (fetchedMs > 0) wait(fetchedMs, countedMs + fetchedMs);
        else reject(new Error(`not finished in ${seconds} s`));
      }, ms);
    };
    wait(1000 * seconds, fetchingMs());
  });
  try {
    return await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
  }
}

/** What a check gets to see and to use. */
function context(at, item) {
  const t = {
    item,
    services,
    document: sections.flatMap((section) => section.items),
    fetched,
    kept: at.kept,
    env: at.env,
    shell: at.shell,
    replacements: [],
    get server() {
      return at.server;
    },
    set server(server) {
      at.server = server;
    },
    at: (name) => join(at.cwd, name),
    api: (method, path, options) => at.server.api(method, path, options),
    run: (text, how) => at.shell.run(text, how),
    replaced: (...replacement) => t.replacements.push(replacement),
    /** Starts a server with a configuration of the document, in place of the one that runs. */
    start: async (options) => {
      await at.server?.stop();
      at.server = new Server({ env: at.env, ...options });
      await at.server.start();
      return at.server;
    },
    yaml: (text) =>
      parseAllDocuments(text).map((part) => {
        if (part.errors.length > 0) throw part.errors[0];
        return part.toJS();
      }),
  };
  return t;
}

/** Runs an item once, then its check or the checks of its parts; `report` gets a result for each. */
async function tryItem(item, row, prepare, report) {
  const parts = row.parts ?? [row];
  const base = { id: item.id, line: item.line, title: firstLine(item), text: item.text };
  const rest = [];
  for (const part of parts) {
    if (part.lacks)
      report({ ...base, part: part.part, state: 'not run', lacks: part.lacks, vault: part.vault ?? row.vault });
    else rest.push(part);
  }
  if (rest.length === 0) return;
  const all = (result) =>
    rest.forEach((part) =>
      report({ ...base, part: part.part, expect: part.expect, vault: part.vault ?? row.vault, ...result }),
    );
  let t;
  try {
    const at = await limited(prepare());
    for (const name of row.needs ?? []) await services.need(name);
    t = context(at, item);
    await limited(Promise.resolve(row.before?.(t)));
    let { text } = item;
    for (const [from, to, reason] of row.replace ?? []) {
      const value = to(t);
      if (value === undefined)
        throw new Error(`there is nothing to put in the place of ${from}: an earlier command failed`);
      text = text.replace(from, () => value);
      t.replaced(from, value, reason);
    }
    if (item.kind === 'command') {
      t.result = await t.run(text, { background: row.background, terminal: row.terminal });
      if (row.call && t.result.code === 0) t.result = await t.run(row.call);
      const { code, stdout, stderr } = t.result;
      if (row.shell) return;
      if (code !== 0)
        return all({
          state: 'FAIL',
          code: code ?? 'none, it was ended after its time',
          error: lastLine(stderr) || lastLine(stdout) || 'says nothing',
          replaced: t.replacements,
        });
    }
  } catch (error) {
    return all(
      error instanceof Missing
        ? { state: 'not run', lacks: error.message, absent: true }
        : { state: 'FAIL', error: `before it: ${error.message}`, replaced: t?.replacements },
    );
  }
  for (const part of rest) {
    const result = {
      ...base,
      part: part.part,
      expect: part.expect,
      vault: part.vault ?? row.vault,
      replaced: t.replacements,
    };
    try {
      await limited(Promise.resolve(part.check(t)), part.seconds);
      report({ ...result, state: 'ok' });
    } catch (error) {
      if (error instanceof Missing) report({ ...result, state: 'not run', lacks: error.message, absent: true });
      else {
        const said = lastLine(t.result?.stderr ?? '');
        report({
          ...result,
          state: 'FAIL',
          error: `expected: ${part.expect}; found: ${error.message}${said && ` (it said: ${said})`}`,
          logs: error.logs,
        });
      }
    }
  }
}

/** Section to the first command that all others in it build on and that failed; undefined where it works. */
const tried = new Map();

/** Tries a section, after those that it builds on. */
async function trySection(section) {
  if (tried.has(section.id)) return;
  const { server, needs = [], items, script, after = [], mayLack } = expectations[section.id];
  let missing;
  for (const id of after) {
    if (missing) break;
    await trySection(sections.find((earlier) => earlier.id === id));
    if (!mayLack) missing = tried.get(id);
  }
  const isMine = task.sections.includes(section.id);
  const report = (row) => (result) => {
    if (row.decides && result.state === 'FAIL') missing ??= result.title;
    if (isMine && isWanted(result.id)) show({ section: section.id, ...result });
  };
  let own;
  const prepare = (row) => async () => {
    if (missing) throw new Error(`'${missing}' failed`);
    if (!row.decides) for (const service of needs) await services.need(service);
    if (server === 'none') return (own ??= await withoutServer(section.id));
    return stage(row.server ?? server);
  };
  for (const [index, item] of section.items.entries()) {
    const row = items[index];
    if (!row || !item.text.startsWith(row.begins))
      throw new Error(`${item.id}: expectations.mjs has no row that begins like '${firstLine(item)}'`);
    await tryItem(item, row, prepare(row), report(row));
  }
  if (script) {
    const { name, text } = section.scripts[0];
    const whole = {
      id: `${section.id}#script`,
      line: section.items.at(-1).line,
      kind: 'command',
      name,
      text: `bash ${name}`,
    };
    const before = (t) => {
      mkdirSync(t.at('scripts'), { recursive: true });
      writeFileSync(t.at(name), text);
    };
    await tryItem(whole, { ...script, before }, prepare(script), report(script));
  }
  await own?.server.stop();
  own?.shell.end();
  tried.set(section.id, missing);
}

// ---------------------------------------------------------------- all of it

for (const section of sections) {
  if (!expectations[section.id] && section.items.some(({ kind }) => kind !== 'text'))
    throw new Error(`expectations.mjs has no rows for ${section.id}`);
  if (expectations[section.id] && task.sections.includes(section.id)) await trySection(section);
}
await current?.server?.stop();
process.send({ done: true }, () => process.exit(0));
