/** `declarations.mjs CHECKOUT` prints the surface that a built checkout declares. Needs `--conditions=@coffer/source`. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { parse, parseAllDocuments } from 'yaml';
import { must, startDevServer } from '../harness/cluster.mjs';
import { typeOf } from './responses.mjs';
import { sdkExports } from './sdk-exports.mjs';
import { printSurface, surfaceOf } from './surface.mjs';

const pathOf = (file) => resolve(process.argv[2], file);
const read = (file) => readFileSync(pathOf(file), 'utf8');
const { PLUGINS } = await import(pathOf('apps/server/src/plugins.ts'));

/** The members of a JSON Schema: one for each type and each enumerated value, so that accepting more is no break. */
function* membersOf(schema, document, path = '') {
  const inner = (name) => (path ? `${path}.${name}` : name);
  if (schema.$ref) {
    const names = schema.$ref.split('/').slice(1);
    const target = names.reduce((value, name) => value[name], document);
    yield* membersOf(target, document, path);
  } else if (path && !schema.type && !schema.enum) yield `${path}:any`;
  if (path) for (const type of [schema.format ?? schema.type ?? []].flat()) yield `${path}:${type}`;
  for (const value of schema.enum ?? []) yield `${path}=${value}`;
  if (!path) for (const name of schema.required ?? []) yield `!${name}`;
  if (schema.items) yield* membersOf(schema.items, document, `${path}[]`);
  for (const [name, member] of Object.entries(schema.properties ?? {})) yield* membersOf(member, document, inner(name));
}

/** Of a server that has each type mounted under its name. */
async function openApi() {
  const server = await startDevServer({ command: [pathOf('apps/cli/bin/coffer'), 'server'] });
  try {
    for (const { kind, names, singleton } of PLUGINS) {
      const table = { secret: 'mounts', auth: 'auth' }[kind];
      if (table && !singleton) await must(server, 'POST', `sys/${table}/${names[0]}`, { type: names[0] });
    }
    return await must(server, 'GET', 'sys/internal/specs/openapi');
  } finally {
    await server.stop();
  }
}

function* routes(document) {
  for (const [path, item] of Object.entries(document.paths)) {
    const subject = `route ${path.slice(1).replace(/\{.*?\}/g, '*')}`;
    if (item['x-vault-sudo']) yield [subject, ['!sudo']];
    if (item['x-vault-unauthenticated']) yield [subject, ['UNAUTHENTICATED']];
    for (const method of ['get', 'head', 'post', 'patch', 'delete'].filter((name) => item[name])) {
      const { parameters = [], requestBody } = item[method];
      const body = requestBody?.content['application/json']?.schema ?? {};
      yield [subject, [method.toUpperCase(), ...membersOf(body, document)]];
      for (const { name, schema, required } of parameters)
        yield [subject, [...membersOf(schema, document, `?${name}`), ...(required ? [`!?${name}`] : [])]];
    }
  }
}

async function commandLine() {
  const { COMMANDS } = await import(pathOf('apps/cli/src/commands/index.ts'));
  const { ENVIRONMENT } = await import(pathOf('apps/cli/src/environment.ts'));
  const { flagsOf } = await import(pathOf('apps/cli/src/help.ts'));
  const { HTTP_FLAGS } = await import(pathOf('apps/cli/src/http-flags.ts'));
  const typed = ({ name, aliases = [], kind }) => [name, ...aliases].map((flag) => `-${flag}:${kind}`);
  const own = (command) => flagsOf(command).filter((flag) => !HTTP_FLAGS.includes(flag));
  return [
    ['command *', [...HTTP_FLAGS.flatMap(typed), ...Object.keys(ENVIRONMENT).map((name) => `VAULT_${name}`)]],
    ...COMMANDS.map((command) => [`command ${command.name}`, own(command).flatMap(typed)]),
  ];
}

async function settings() {
  const { STANZAS } = await import(pathOf('libs/base/config/src/settings/stanzas.ts'));
  return STANZAS.flatMap(({ name: stanza, settings: active, notInEffect = {} }) => [
    [`settings ${stanza}`, Object.entries(active).flatMap(([name, [type]]) => [name, `${name}:${type}`])],
    [`settings ${stanza}`, Object.keys(notInEffect)],
  ]);
}

async function metrics() {
  const { GAUGES, COUNTERS, SUMMARIES } = await import(pathOf('libs/base/metrics/src/metric-list.ts'));
  return Object.entries({ GAUGE: GAUGES, COUNTER: COUNTERS, SUMMARY: SUMMARIES }).flatMap(([type, list]) =>
    Object.entries(list).map(([name, { labels = [], ofCluster, isBare, hasHistogram }]) => [
      `metric ${isBare ? '' : 'vault.'}${name}`,
      [type, hasHistogram && 'HISTOGRAM', ofCluster && 'cluster', ...labels].filter(Boolean),
    ]),
  );
}

/** The schema leaves some values open, so their names come from values.yaml. */
function* chartValues(values, path) {
  yield [`chart values ${path || '.'}`, Object.keys(values)];
  for (const [name, value] of Object.entries(values))
    if (typeOf(value) === 'object' && Object.keys(value).length > 0) yield* chartValues(value, `${path}.${name}`);
}

function* kubernetes() {
  yield* chartValues(parse(read('helm/values.yaml')), '');
  const schema = JSON.parse(read('helm/values.schema.json'));
  for (const member of membersOf(schema, schema)) {
    const [, parent = '', rest] = /^(?:([^:=]*)\.)?(.*)$/.exec(member);
    yield [`chart schema .${parent}`, [rest]];
  }
  for (const { metadata, spec } of parseAllDocuments(read('deploy/operator/crds.yaml')).map((each) => each.toJS()))
    for (const version of spec.versions)
      yield [`resource ${metadata.name}/${version.name}`, [...membersOf(version.schema.openAPIV3Schema)]];
}

const entries = [
  ...PLUGINS.map(({ kind, names }) => [`types ${kind}`, names]),
  ...routes(await openApi()),
  ...(await commandLine()),
  ...(await settings()),
  ...(await metrics()),
  ...kubernetes(),
  ...sdkExports(pathOf('libs')),
];
process.stdout.write(printSurface(surfaceOf(entries)));
