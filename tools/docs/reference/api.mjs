/** docs/reference/api, from the OpenAPI document of a server that has every type mounted. */
import { PLUGINS } from '../../../apps/server/src/plugins.ts';
import { must, startDevServer } from '../../../e2e/cluster.mjs';
import { GENERATED, code, inline, page, table } from './markdown.mjs';

const INDEX = `All paths are below \`/v1/\`. Send the token in \`X-Vault-Token\` and parameters as a JSON body. \`PUT\` is the
same as \`POST\`, and \`LIST\` the same as \`GET\` with \`?list=true\`. A duration is a number of seconds or a string such
as \`"90s"\`. Errors have the form \`{"errors": ["…"]}\`.

The pages show each engine and auth method at its default mount path. A server describes its own mounts with
\`coffer path-help PATH\`, and as OpenAPI at \`sys/internal/specs/openapi\`. ${GENERATED}`;

/** Each page shows the paths below its mounts; `enable` is the request body that creates one. */
function plannedPages() {
  const ofKind = (kind) =>
    PLUGINS.filter((plugin) => plugin.kind === kind).sort((a, b) => (a.names[0] < b.names[0] ? -1 : 1));
  const kv = [
    { path: 'secret', title: 'Version 2', enable: { type: 'kv-v2' } },
    { path: 'kv', title: 'Version 1', enable: { type: 'kv-v1' } },
  ];
  return [
    { file: 'system.md', title: 'System API', mounts: [{ path: 'sys' }] },
    { file: 'identity.md', title: 'Identity API', mounts: [{ path: 'identity' }] },
    ...ofKind('secret').map(({ names: [type], singleton }) => ({
      file: `secrets-${type}.md`,
      title: `Secrets engine API: ${type}`,
      mounts: type === 'kv' ? kv : [{ path: type, enable: singleton ? undefined : { type } }],
    })),
    { file: 'auth-token.md', title: 'Auth method API: token', mounts: [{ path: 'auth/token' }] },
    ...ofKind('auth').map(({ names: [type] }) => ({
      file: `auth-${type}.md`,
      title: `Auth method API: ${type}`,
      mounts: [{ path: `auth/${type}`, enable: { type } }],
    })),
  ];
}

async function openApiOf(mounts) {
  const server = await startDevServer();
  try {
    await must(server, 'DELETE', 'sys/mounts/secret');
    for (const { path, enable } of mounts.filter((mount) => mount.enable))
      await must(server, 'POST', path.startsWith('auth/') ? `sys/${path}` : `sys/mounts/${path}`, enable);
    return await must(server, 'GET', 'sys/internal/specs/openapi');
  } finally {
    await server.stop();
  }
}

const FORMATS = { duration: 'duration', 'date-time': 'time' };
const typeOf = ({ type = 'any', format }) => FORMATS[format] ?? type;
const isListFlag = ({ name }) => name === 'list' || name === 'scan';

function rowOf(name, schema, place) {
  const values = schema.enum && `One of ${schema.enum.map((value) => code(value) || '`""`').join(', ')}.`;
  const value = typeof schema.default === 'object' ? JSON.stringify(schema.default) : schema.default;
  return [
    code(name),
    [typeOf(schema), place].filter(Boolean).join(', '),
    code(value),
    [schema.deprecated && 'Deprecated.', inline(schema.description ?? ''), values].filter(Boolean).join(' '),
  ];
}

function parametersOf(item, schemas) {
  const reference = (item.post?.requestBody ?? item.patch?.requestBody)?.content['application/json'].schema.$ref;
  const { properties = {}, required = [] } = schemas[reference?.split('/').at(-1)] ?? {};
  const inUrl = [...(item.parameters ?? []).filter(({ description }) => description), ...(item.get?.parameters ?? [])];
  const rows = [
    ...inUrl
      .filter((parameter) => !isListFlag(parameter))
      .map(({ name, schema, description, in: place }) => rowOf(name, { ...schema, description }, `in ${place}`)),
    ...Object.entries(properties).map(([name, schema]) => rowOf(name, schema, required.includes(name) && 'required')),
  ];
  // One parameter may belong to several operations of the path.
  return rows.filter(([name], index) => rows.findIndex(([other]) => other === name) === index);
}

function methodsOf(method, { parameters = [] }) {
  const flags = parameters.filter(isListFlag);
  const names = [...(flags.some(({ required }) => required) ? [] : [method]), ...flags.map(({ name }) => name)];
  return names.map((name) => code(name.toUpperCase())).join(', ');
}

const sentence = (text) => inline(text).replace(/(?<![.?])$/, '.');

/** @param {Map<string, string>} seen the first path of the page with each long table, which is printed once */
function section(path, item, schemas, seen) {
  const operations = ['get', 'head', 'post', 'patch', 'delete']
    .filter((method) => item[method])
    .map((method) => {
      const { summary, description } = item[method];
      return `- ${methodsOf(method, item[method])}: ${[summary, description].filter(Boolean).map(sentence).join(' ')}`;
    });
  const rows = parametersOf(item, schemas);
  const parameters = table(['Parameter', 'Type', 'Default', 'Description'], rows);
  const same = rows.length > 5 ? seen.get(parameters) : undefined;
  if (!same) seen.set(parameters, path);
  const access = [item['x-vault-sudo'] && 'Requires `sudo`.', item['x-vault-unauthenticated'] && 'Needs no token.'];
  return [
    [sentence(item.description), ...access].filter(Boolean).join(' '),
    operations.join('\n'),
    same ? `Parameters: as for ${code(same)}.` : parameters,
  ];
}

function mountSections({ path: mount, title }, { paths, components }) {
  const own = Object.entries(paths).filter(([path]) => path.startsWith(`/${mount}/`));
  if (own.length === 0) throw new Error(`the OpenAPI document has no path below ${mount}/`);
  const seen = new Map();
  return [
    title && `## ${title}`,
    own.map(([path, item]) => [`${title ? '###' : '##'} ${code(path)}`, section(path, item, components.schemas, seen)]),
  ];
}

/** @returns {Promise<[file: string, text: string][]>} */
export async function apiPages() {
  const pages = plannedPages();
  const document = await openApiOf(pages.flatMap(({ mounts }) => mounts));
  const rows = pages.map(({ file, title, mounts }) => [
    `[${title}](${file})`,
    mounts.map(({ path }) => code(`${path}/`)).join(', '),
  ]);
  const introduction = `See [HTTP API](README.md) for the conventions. ${GENERATED}`;
  return [
    ['README.md', page('# HTTP API', INDEX, table(['Page', 'Path'], rows))],
    ...pages.map(({ file, title, mounts }) => [
      file,
      page(
        `# ${title}`,
        introduction,
        mounts.map((mount) => mountSections(mount, document)),
      ),
    ]),
  ];
}
