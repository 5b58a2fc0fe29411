import type { Operation } from '@coffer/sdk';
import { HUSH, ask, attacker, close, furnish, made, node, owner, rootToken, store } from './tenants.fixture.ts';
import type { Answer, Data } from './tenants.fixture.ts';

afterAll(close);

const sapphires = await furnish('blue', 'sapphire', HUSH);
const rubies = await furnish('red', 'ruby', 'nothing-to-hide');
const blueId = String((await made('', 'sys/namespaces/blue', {}, 'read')).id);
const blueMounts = await node.asRoot(({ router }) =>
  Promise.resolve(router.all({ id: blueId, path: 'blue/' }).map(({ storagePrefix }) => storagePrefix)),
);

/** Written when somebody asks how many clients there are, whoever that is. */
const OF_USES = '/sys/activity/last-use/';

/** All that is stored of the victim, as it lies on the disk. */
async function stored(): Promise<string> {
  const keys = [`ns/${blueId}/`, ...blueMounts]
    .flatMap((from) => store.keys({ from, to: `${from}~` }))
    .filter((key) => !key.includes(OF_USES));
  const values = await Promise.all(
    keys.map(async (key) => Buffer.from((await store.get(key)) ?? []).toString('base64')),
  );
  return keys.map((key, at) => `${key} ${values[at] ?? ''}`).join('\n');
}

interface Route {
  readonly operation: Operation;
  readonly template: string;
  readonly fields: readonly string[];
}

const OPERATIONS: Readonly<Record<string, readonly Operation[]>> = {
  get: ['read', 'list'],
  post: ['update'],
  patch: ['patch'],
  delete: ['delete'],
};

interface Schema {
  readonly $ref?: string;
  readonly properties?: Readonly<Record<string, unknown>>;
}
interface Document {
  readonly paths: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> };
}

/** Every route that the API has for a tenant. */
async function routes(): Promise<readonly Route[]> {
  const document = (await ask('red', attacker, 'read', 'sys/internal/specs/openapi')).body as unknown as Document;
  return Object.entries(document.paths).flatMap(([template, methods]) =>
    Object.entries(methods).flatMap(([method, declared]) => {
      const { requestBody } = declared as {
        readonly requestBody?: { readonly content: { readonly 'application/json': { readonly schema: Schema } } };
      };
      const schema = requestBody?.content['application/json'].schema;
      const own = schema?.$ref ? document.components.schemas[schema.$ref.split('/').at(-1) ?? ''] : schema;
      const fields = Object.keys(own?.properties ?? {});
      return (OPERATIONS[method] ?? []).map((operation) => ({ operation, template: template.slice(1), fields }));
    }),
  );
}

/** Names of the parameters of a route, in its path and beside it. */
const namesOf = ({ template, fields }: Route): readonly string[] => [
  ...new Set([...fields, ...[...template.matchAll(/\{(\w+)\}/g)].map(([, name = '']) => name)]),
];

interface Filled {
  readonly path: string;
  readonly data: Data;
  /** The same with an id that nothing has, where there is an id. */
  readonly unknown?: Filled;
}

/** An id of the same form that nothing has. */
const unknownOf = (id: unknown): unknown =>
  String(id).replace(/[0-9a-f]{8}(?=[-.]|$)|[0-9a-f]{64}|[0-9A-Za-z]{24}(?![0-9A-Za-z])/, (part) =>
    'f'.repeat(part.length),
  );

/** A request for what there is. @param valueOf undefined for what is not sent */
function filled({ template, fields }: Route, valueOf: (name: string) => unknown): Filled {
  const data = fields.map((name) => [name, valueOf(name)] as const).filter(([, value]) => value !== undefined);
  return {
    path: template.replaceAll(/\{(\w+)\}/g, (_, name: string) => String(valueOf(name) ?? 'ruby')),
    data: Object.fromEntries(data),
  };
}

/** All requests that name one thing of the victim among those of the attacker. */
const mixed = (route: Route): readonly Filled[] =>
  namesOf(route).flatMap((name) =>
    (sapphires[name] ?? []).map((foreign) => {
      const by = (value: unknown): Filled => filled(route, (other) => (other === name ? value : rubies[other]?.[0]));
      const unknown = unknownOf(foreign);
      return unknown === foreign ? by(foreign) : { ...by(foreign), unknown: by(unknown) };
    }),
  );

/** Answered in the namespace of the token that asks, wherever that is. */
const ABOUT_CALLER = /^auth\/token\/\w+-self$/;
/** They want some token, and tell what that one may see: nothing of another tenant. */
const WANTS_ANY_TOKEN = /^sys\/internal\/ui\/namespaces$|\/userinfo$/;
/** Engines see no store but their own. */
const OF_CORE = /^(?:sys|identity|cubbyhole|auth\/token)\//;

const all = await routes();

it('knows the routes, and the victim can use them', async () => {
  expect(all.length).toBeGreaterThan(400);
  const { status, text } = await ask('blue', owner, 'read', 'kv/sapphire');
  expect([status, text.includes(HUSH)]).toEqual([200, true]);
});

it('lets nobody but the victim into its namespace', async () => {
  const wrong: string[] = [];
  const before = await stored();
  for (const route of all.filter(({ template }) => !ABOUT_CALLER.test(template))) {
    const { path, data } = filled(route, (name) => sapphires[name]?.[0] ?? 'sapphire');
    const { status, text } = await ask('blue', attacker, route.operation, path, data);
    if (text.includes(HUSH)) wrong.push(`${route.operation} ${path} tells`);
    if (status === 403 || status === 404) continue;
    // What is open to all tells the attacker no more than a stranger.
    const stranger = await ask('blue', '', route.operation, path, data);
    if (stranger.status !== status && !WANTS_ANY_TOKEN.test(path))
      wrong.push(`${route.operation} ${path}: ${String(status)}`);
  }
  expect(wrong).toEqual([]);
  expect(await stored()).toBe(before);
});

it('finds nothing of the victim by its names and ids', async () => {
  const wrong: string[] = [];
  let before = await stored();
  // What removes comes last: the attacker still has things to mix with the others.
  const isLast = ({ operation, template }: Route): boolean => operation === 'delete' || /revoke|lock/.test(template);
  const ofCore = all.filter(({ template }) => OF_CORE.test(template));
  const ordered = [...ofCore.filter((route) => !isLast(route)), ...ofCore.filter(isLast)];
  const requests = ordered.flatMap((route) => {
    const asked = mixed(route);
    return (asked.length > 0 ? asked : [filled(route, () => undefined)]).map((request) => ({ route, ...request }));
  });
  const attack = async ({ operation }: Route, { path, data }: Filled): Promise<Answer> => {
    // Some end the token that asks, and one closes the namespace.
    const token = path.includes('revoke')
      ? String((await made('red', 'auth/token/create', { policies: ['admin'] })).client_token)
      : attacker;
    const answer = await ask('red', token, operation, path, data);
    if (path.includes('api-lock/lock')) await ask('', rootToken, 'update', 'sys/namespaces/api-lock/unlock/red');
    return answer;
  };
  for (const { route, unknown, ...request } of requests) {
    const expected = unknown && (await attack(route, unknown));
    const { status, text } = await attack(route, request);
    const said = `${route.operation} ${request.path} ${JSON.stringify(request.data)}`;
    if (expected && expected.status !== status)
      wrong.push(`${said} is ${String(status)}, and ${String(expected.status)} for what is not there`);
    if (text.includes(HUSH)) wrong.push(`${said} tells ${text}`);
    const after = await stored();
    if (after !== before) wrong.push(`${said} changes what is stored`);
    before = after;
  }
  expect(wrong).toEqual([]);
  expect(requests.length).toBeGreaterThan(400);
  // All of it was tried in earnest.
  expect((await ask('red', attacker, 'read', 'auth/token/lookup-self')).status).toBe(200);
});
