/** An engine that uses what the SDK offers, for the specs and for the comparison of Coffer with Vault. */
import { ERRORS, RequestError, badRequest, collection, field, listPath } from '@coffer/sdk';
import { applyTokenFields, defineIntent, definePath, defineSecretType, defineTask, tokenFields } from '@coffer/sdk';
import type { AuthMethodType, EngineType, ErrorCode, MountContext, Response, TokenParameters } from '@coffer/sdk';

/** One mount. `outside` stands for another system. */
export interface Sample {
  readonly mount: MountContext;
  readonly outside: Set<string>;
}

const counts = collection<number>('count/');
const values = collection<unknown>('value/', 'exact');
const roles = collection<TokenParameters>('role/');
const help = { synopsis: 'A path of the sample.' };
const name = field.name('A name.', { spelling: 'folded' });

const count = definePath('counts/:name', {
  fields: { name, by: field.int('By how much.', { default: 1 }) },
  help,
  exists: (_: Sample, { name }, { view }) => counts.has(view, name),
  read: {
    summary: 'Read',
    handler: async (_: Sample, { name }, { view }) => {
      const found = await counts.get(view, name);
      return found === undefined ? undefined : { data: { count: found } };
    },
  },
  update: {
    summary: 'Count the name and the total',
    handler: async ({ mount }: Sample, { name, by }, { view, operation }) => {
      for (const each of [name, 'total']) counts.put(view, each, ((await counts.get(view, each)) ?? 0) + by);
      await mount.events.send(view, { type: 'sample/count', path: `counts/${name}`, modified: true });
      if (by < 1) throw badRequest('by must be 1 or more');
      return { data: { operation } };
    },
  },
  delete: { summary: 'Delete', handler: (_: Sample, { name }, { view }): undefined => void counts.delete(view, name) },
});

const value = definePath('values/:path+', {
  fields: { path: field.string('Where.') },
  help,
  arbitraryFields: true,
  read: {
    summary: 'Read',
    handler: async (_: Sample, { path = '' }, { view }) => ({ data: { value: await values.get(view, path) } }),
  },
  update: {
    summary: 'Write',
    handler: (_: Sample, { path = '' }, { view, request }): undefined => void values.put(view, path, request.data),
  },
});

const adding = defineIntent('user', { undo: ({ outside }: Sample, { id }: { id: string }) => void outside.delete(id) });

const userSecret = defineSecretType('user', {
  renew: (_: Sample, _user: { id: string }, { incrementSeconds }) => ({ ttlSeconds: incrementSeconds }),
  revoke: ({ outside }: Sample, { id }: { id: string }) => void outside.delete(id),
});

const creds = definePath('creds/:name', {
  fields: { name, fail: field.bool('Fail after the effect.') },
  help,
  read: {
    summary: 'Add a user',
    runs: 'active',
    handler: async ({ outside: users }: Sample, { name: id, fail }, { outside, leaseTerms }) => {
      await outside(adding, async (begin) => {
        await begin({ id });
        users.add(id);
      });
      if (fail) throw badRequest('failed as asked');
      const terms = { ttlSeconds: 600, maxTtlSeconds: 7200 };
      return { data: { ttl: leaseTerms(terms).ttlSeconds }, secret: userSecret.grant({ id }, terms) };
    },
  },
});

const counting = defineTask('count', {
  run: ({ mount }: Sample, name) => mount.transact((view) => counts.put(view, name, 100)),
});

const later = definePath('later/:name', {
  fields: { name, delay: field.duration('When.', { default: 0 }) },
  help,
  sudo: true,
  update: {
    summary: 'Set a count later',
    handler: async ({ mount }: Sample, { name, delay }, { view, nowMs }): Promise<undefined> => {
      await counting.at(mount, view, name, nowMs + delay * 1000);
    },
  },
});

const RESPONSES: Readonly<Record<string, Response>> = {
  raw: { raw: { status: 202, contentType: 'text/plain', body: 'text' } },
  warning: { data: {}, warnings: ['take care'] },
  status: { status: 202, data: {} },
  reserved: { data: { http_status_code: 200 } },
  'like-error': { data: { error: 'none' } },
};

const respond = definePath('respond/:how', {
  fields: { how: field.name('A key of RESPONSES, a code of an error, or anything.') },
  help,
  update: {
    summary: 'Write, then respond as asked',
    handler: (_: Sample, { how }, { view }) => {
      counts.put(view, how, 1);
      if (RESPONSES[how]) return RESPONSES[how];
      if (how === 'nothing') throw new RequestError('not-found');
      throw how in ERRORS ? new RequestError(how as ErrorCode, 'as asked') : new Error('a secret detail');
    },
  },
});

const open = definePath('open/:name', {
  fields: { name },
  help,
  unauthenticated: true,
  read: { summary: 'Greet', handler: (_: Sample, { name }, { caller }) => ({ data: { name, isKnown: !!caller } }) },
});

const about = definePath('about', {
  fields: { policies: field.bool("Ask for the caller's policies.") },
  help,
  read: {
    summary: 'What the plugin knows',
    handler: async ({ mount, outside }: Sample, { policies }, { caller }) => ({
      data: {
        path: mount.path(),
        options: mount.options(),
        ttl: mount.system.defaultLeaseTtlSeconds(),
        passwordLength: (await mount.system.generatePassword(mount.options().policy)).length,
        alias: (await caller?.entity())?.aliases[0]?.name,
        hasAccessor: caller?.accessor !== '',
        policies: policies ? caller?.policies : undefined,
        users: [...outside],
        token: Buffer.from(mount.derive('token', 8)).toString('hex'),
      },
    }),
  },
});

const role = definePath('roles/:name', {
  fields: { name, ...tokenFields },
  help,
  update: {
    summary: 'Write',
    handler: (_: Sample, fields, { view }): undefined => void roles.put(view, fields.name, applyTokenFields(fields)),
  },
});

const login = definePath('login', {
  fields: { name },
  help,
  unauthenticated: true,
  login: true,
  update: {
    summary: 'Log in',
    handler: async (_: Sample, { name = '' }, { view }) => {
      const parameters = await roles.get(view, name);
      if (!parameters) throw new RequestError('invalid-credentials');
      const { policies } = parameters;
      const who = { displayName: name, alias: { name }, groupAliases: ['staff'], internal: { name } };
      const metadata = { metadata: { role: name }, chosenMetadata: { role: 'chosen', color: 'red' } };
      return { login: { ...who, ...metadata, policies, parameters, renewable: true } };
    },
  },
});

const create = (mount: MountContext): Sample => ({ mount, outside: new Set() });

export const sampleEngine: EngineType<Sample> = {
  help: { synopsis: 'A sample.', description: 'It uses what the SDK offers.' },
  paths: [listPath('counts', counts, 'Lists.', 'The names'), count, value, creds, later, respond, open, about],
  secretTypes: [userSecret],
  intentTypes: [adding],
  taskTypes: [counting],
  checkOptions(options) {
    if ('wrong' in options) throw badRequest('the option "wrong" is wrong');
  },
  create,
  periodic: ({ mount }) => mount.transact((view) => counts.put(view, 'periodic', 1)),
};

export const sampleMethod: AuthMethodType<Sample> = {
  help: sampleEngine.help,
  paths: [role, login],
  create,
  async renewLogin(_, { internal }, { view }) {
    const parameters = await roles.get(view, String(internal?.name));
    return parameters && { parameters, policies: parameters.policies };
  },
  loginRole: (_, { name }) => (typeof name === 'string' ? name : undefined),
};
