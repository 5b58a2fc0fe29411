import type { EntityView } from '@coffer/sdk';
import { ROOT_NAMESPACE, foldName, policyNames } from '@coffer/sdk';
import type { TokenEntry } from '@coffer/core-api';
import { InmemBackend, OptimisticTransactor } from '@coffer/storage';
import type { ParsingBackend } from '@coffer/storage';
import { loopIterationsDuring } from '@coffer/testing';
import { PolicyService } from './policy-service.ts';
import type { PolicyWrite } from './policy-service.ts';

/** Keeps what it parsed as long as the bytes are the same, like the barrier's cache. */
class Store extends InmemBackend implements ParsingBackend {
  readonly #parsed = new Map<string, { readonly bytes: string; readonly value: unknown }>();
  reads = 0;

  getParsed<T>(key: string, parse: (bytes: Uint8Array) => T): T | undefined {
    this.reads++;
    const bytes = this.get(key);
    if (bytes === undefined) return undefined;
    const text = Buffer.from(bytes).toString('latin1');
    const known = this.#parsed.get(key);
    if (known?.bytes === text) return known.value as T;
    const value = parse(bytes);
    this.#parsed.set(key, { bytes: text, value });
    return value;
  }
}

function world() {
  const time = { nowMs: 1_700_000_000_000 };
  const clock = {
    nowMs: () => time.nowMs,
    monotonicMs: () => time.nowMs,
    after: () => () => undefined,
    every: () => () => undefined,
  };
  const entities = new Map<string, EntityView>();
  const identityPolicies = new Map<string, readonly string[]>();
  const barred = new Set<string>();
  const versions = new Map<string, string>();
  const store = new Store();
  const transactor = new OptimisticTransactor(store, { state: () => ({ role: 'active', epoch: 1, sinceMs: 0 }) });
  const make = (): PolicyService =>
    new PolicyService({
      tokens: () => ({ creatorsOf: () => [] }),
      backend: store,
      transactor,
      identity: {
        entityOf: ({ entityId, loginAlias }) => {
          const entity = entities.get(entityId);
          return entity && loginAlias ? { ...entity, metadata: loginAlias.metadata } : entity;
        },
        resolve: ({ entityId: id }: { entityId: string }) => ({
          id,
          isDisabled: barred.has(id),
          policies: identityPolicies.get(id) ?? [],
          descendantPolicies: [],
        }),
        versionOf: (id) => versions.get(id) ?? '1',
      },
      clock,
      router: { route: () => undefined, foldsNames: () => false },
    });
  const policies = make();
  const write = async (name: string, text: string, more: Omit<PolicyWrite, 'text'> = {}) =>
    transactor.run((tx) => policies.write(tx, ROOT_NAMESPACE, name, { text, ...more }));
  const remove = async (name: string) => transactor.run((tx) => policies.delete(tx, ROOT_NAMESPACE, name));
  return {
    time,
    entities,
    barred,
    identityPolicies,
    versions,
    policies,
    replica: make(),
    write,
    remove,
    transactor,
    store,
  };
}

const entry = (more: Partial<TokenEntry> = {}): TokenEntry =>
  ({
    policies: ['p'],
    entityId: '',
    noIdentityPolicies: false,
    namespace: ROOT_NAMESPACE,
    ...more,
  }) as unknown as TokenEntry;

const grant = (path: string, word = 'read'): string => `path "${path}" { capabilities = ["${word}"] }`;

const can = async (policies: PolicyService, token: TokenEntry, path: string): Promise<readonly string[]> =>
  (await policies.aclFor(token)).capabilities(ROOT_NAMESPACE, path);

describe('PolicyService', () => {
  it('grants nothing to tokens whose entity is disabled or gone, root and wrapping ones among them', async () => {
    const { write, policies, barred } = world();
    await write('p', grant('a'));
    const tokens = [
      entry({ entityId: 'e1' }),
      entry({ entityId: 'e1', noIdentityPolicies: true }),
      entry({ entityId: 'e1', policies: ['root'] }),
    ];
    const all = async (): Promise<readonly string[]> =>
      (await Promise.all(tokens.map((token) => can(policies, token, 'a')))).map((words) => words.join());
    expect(await all()).toEqual(['read', 'read', 'root']);
    barred.add('e1');
    expect(await all()).toEqual(['deny', 'deny', 'deny']);
    const acl = await policies.aclFor(tokens[0] as TokenEntry);
    expect(acl.decide({ namespace: ROOT_NAMESPACE, path: 'a', operation: 'read' })).toMatchObject({ effect: 'deny' });
    expect(await can(policies, entry({ entityId: 'e2' }), 'a')).toEqual(['read']);
    barred.clear();
    expect(await all()).toEqual(['read', 'read', 'root']);
  });

  it('allows an agent what its own rules allow, the ceiling of the agent, and its token', async () => {
    const { write, policies, entities } = world();
    entities.set('ann', { id: 'ann', name: 'ann', metadata: {}, aliases: [], groups: [], policies: [] });
    const events = 'subscribe_event_types = ["*"]';
    await write('p', `path "a/*" { capabilities = ["read", "update", "list", "subscribe"] ${events} }`);
    await write('ceiling', 'path "a/*" { capabilities = ["read", "update", "delete"] }');
    const ceiling = { policies: ['ceiling'], entityId: 'bot' };
    const text = JSON.stringify({
      path: [
        { 'a/{{identity.entity.name}}': { capabilities: ['read'] } },
        { 'a/b': { capabilities: ['read', 'update'], allowed_parameters: { x: [] } } },
      ],
    });
    const token = entry({ limits: [ceiling, { text, entityId: 'ann' }] });
    const all = ['a/b', 'a/ann', 'a/c', 'b'].map((path) => can(policies, token, path));
    expect(await Promise.all(all)).toEqual([['read', 'update'], ['read'], ['deny'], ['deny']]);
    const acl = await policies.aclFor(token);
    const may = (data: object) =>
      acl.decide({ namespace: ROOT_NAMESPACE, path: 'a/b', operation: 'update', data: { ...data } }).effect ===
      'permit';
    expect([may({ x: '1' }), may({ y: '1' })]).toEqual([true, false]);
    const hears = async (one: TokenEntry) =>
      (await policies.aclFor(one)).decide({
        namespace: ROOT_NAMESPACE,
        path: 'a/b',
        operation: 'read',
        eventType: 'kv-v2/x',
      }).effect === 'permit';
    expect([await hears(entry()), await hears(token)]).toEqual([true, false]);
    const broken = entry({ limits: [{ text: '{"path":[{"a":{"capabilities":["x"]}}]}', entityId: '' }] });
    await expect(policies.aclFor(broken)).rejects.toMatchObject({ status: 403 });
  });

  it('remembers as many compiled rules as there is memory for, however large those of one entity are', async () => {
    const { policies, entities, versions, write } = world();
    const ann = (version: number, value: string): EntityView => {
      versions.set('e1', String(version));
      const view = { id: 'e1', name: 'ann', metadata: { k: value }, aliases: [], groups: [], policies: [] };
      entities.set('e1', view);
      return view;
    };
    await write('p', grant(`x/${'{{identity.entity.metadata.k}}'.repeat(2000)}`));
    const token = entry({ entityId: 'e1' });
    ann(0, 'a');
    const first = await policies.aclFor(token);
    expect(await policies.aclFor(token)).toBe(first);
    for (let change = 1; change <= 50; change++) {
      ann(change, String(change).padEnd(500, 'x'));
      await policies.aclFor(token);
    }
    ann(0, 'a');
    expect((await policies.aclFor(token)) === first).toBe(false);
  });

  it('finds each policy by the name that it was written under, and no other in its place', async () => {
    const { policies, transactor, write } = world();
    const names: string[] = [];
    for (let code = 0x80; code < 0x20000; code++) {
      const letter = String.fromCodePoint(code);
      if (/[\p{C}\p{Z}\p{Lo}]/u.test(letter)) continue;
      if (letter.normalize('NFKC').toLowerCase() !== letter) names.push(`no-${letter}`);
    }
    await transactor.run((tx) =>
      Promise.all(names.map((name) => policies.write(tx, ROOT_NAMESPACE, name, { text: grant(foldName(name)) }))),
    );
    const lost: string[] = [];
    for (const name of names) {
      const acl = await policies.aclOf(ROOT_NAMESPACE, policyNames([name]));
      if (acl.capabilities(ROOT_NAMESPACE, foldName(name)).join() !== 'read') lost.push(name);
    }
    expect(names.length).toBeGreaterThan(3000);
    expect(lost).toEqual([]);
    await expect(write(' p', grant('a'))).rejects.toThrow('leading or trailing whitespace');
  });

  it('keeps policies of one name in a thousand namespaces apart', async () => {
    const { policies, transactor } = world();
    const namespaces = Array.from({ length: 1000 }, (_, at) => ({ id: `n${String(at)}`, path: `${String(at)}/` }));
    await transactor.run((tx) =>
      Promise.all(namespaces.map((one) => policies.write(tx, one, 'app', { text: grant(`of-${one.id}`) }))),
    );
    // Once as they are read, and once as they are remembered.
    for (const order of [namespaces, [...namespaces].reverse()])
      for (const [at, one] of order.entries()) {
        const acl = await policies.aclFor(entry({ namespace: one, policies: ['app'] }));
        const other = order[at - 1]?.id ?? 'none';
        expect([`of-${one.id}`, `of-${other}`].map((path) => acl.capabilities(one, path)[0])).toEqual(['read', 'deny']);
      }
  });

  it('checks and sets', async () => {
    const { write, policies } = world();
    await expect(write('p', grant('a'), { cas: 3 })).rejects.toThrow('did not match the current version');
    expect(await write('p', grant('a'), { cas: -1, casRequired: true })).toMatchObject({ version: 1 });
    await expect(write('p', grant('b'))).rejects.toThrow('check-and-set parameter required');
    await expect(write('p', grant('b'), { cas: -1 })).rejects.toThrow('did not match');
    await expect(write('p', grant('b'), { cas: 0 })).rejects.toThrow('did not match');
    expect(await write('p', grant('b'), { cas: 1 })).toMatchObject({ version: 2 });
    expect((await policies.get(ROOT_NAMESPACE, 'P'))?.text).toBe(grant('b'));
  });

  it('refuses names of its own in any spelling, and texts that do not parse', async () => {
    const { write, remove, policies } = world();
    for (const name of ['root', 'ROOT', 'Response-Wrapping', 'control-group']) {
      await expect(write(name, grant('a'))).rejects.toThrow('cannot update');
      await expect(remove(name)).rejects.toThrow('cannot delete');
    }
    await expect(remove('Default')).rejects.toThrow('cannot delete default policy');
    await expect(write('p', 'path')).rejects.toThrow('failed to parse policy');
    expect(await policies.list(ROOT_NAMESPACE)).toEqual(['default', 'root']);
  });

  it('dates the default policy of a namespace, which nobody has written, as that of the root', async () => {
    const { policies } = world();
    await policies.ensureBuiltIn();
    const own = await policies.get(ROOT_NAMESPACE, 'default');
    expect(own?.modifiedMs).toBeGreaterThan(0);
    expect(await policies.get({ id: 'abc123', path: 'ops/' }, 'Default')).toEqual({ ...own, namespaceId: 'abc123' });
  });

  it('lists and deletes, whatever names hold', async () => {
    const { write, remove, policies } = world();
    for (const name of ['a/b', '../x', 'ä%', 'b']) await write(name, grant('a'));
    expect(await policies.list(ROOT_NAMESPACE)).toEqual(['b', 'default', 'ä%', '../x', 'a/b', 'root']);
    await remove('a/b');
    expect(await policies.get(ROOT_NAMESPACE, 'a/b')).toBeUndefined();
    expect(await policies.get(ROOT_NAMESPACE, 'b')).toBeDefined();
  });

  it('forgets on every node what was compiled before a change', async () => {
    const { write, remove, policies, replica } = world();
    await write('p', grant('a'));
    const token = entry();
    for (const node of [policies, replica]) expect(await can(node, token, 'a')).toEqual(['read']);
    await write('p', grant('a', 'deny'));
    for (const node of [policies, replica]) expect(await can(node, token, 'a')).toEqual(['deny']);
    await remove('p');
    await write('p', grant('a', 'list'));
    for (const node of [policies, replica]) expect(await can(node, token, 'a')).toEqual(['list']);
  });

  it('does not take a policy deleted and made anew in the same millisecond for the old one', async () => {
    const { write, remove, policies } = world();
    await write('p', grant('a', 'sudo'));
    expect((await policies.aclOf(ROOT_NAMESPACE, ['p'])).capabilities(ROOT_NAMESPACE, 'a')).toEqual(['sudo']);
    await remove('p');
    await write('p', grant('a', 'read'));
    expect((await policies.aclOf(ROOT_NAMESPACE, ['p'])).capabilities(ROOT_NAMESPACE, 'a')).toEqual(['read']);
  });

  it('ends a policy in time for tokens that used it before', async () => {
    const { write, policies, time } = world();
    await expect(write('p', grant('a'), { expiresMs: time.nowMs })).rejects.toThrow('already elapsed');
    await write('p', grant('a'), { expiresMs: time.nowMs + 1000 });
    await write('q', grant('a', 'list'));
    const token = entry({ policies: ['p', 'q'] });
    expect(await can(policies, token, 'a')).toEqual(['list', 'read']);
    time.nowMs += 1000;
    expect(await can(policies, token, 'a')).toEqual(['list']);
    expect(await policies.get(ROOT_NAMESPACE, 'p')).toBeUndefined();
    expect(await policies.list(ROOT_NAMESPACE)).toEqual(['default', 'q', 'root']);
    expect(await write('p', grant('a'), { cas: -1 })).toMatchObject({ version: 1 });
  });

  it('tells sets of names apart that read the same when joined', async () => {
    const { write, policies } = world();
    await write('a,b', grant('joined'));
    await write('a', grant('one'));
    await write('b', grant('two'));
    for (const sets of [
      [['a,b'], ['a', 'b']],
      [['a', 'b'], ['a,b']],
    ]) {
      for (const set of sets) {
        const joined = set.length === 1;
        const acl = await policies.aclOf(ROOT_NAMESPACE, set);
        expect(acl.capabilities(ROOT_NAMESPACE, 'joined')).toEqual([joined ? 'read' : 'deny']);
        expect(acl.capabilities(ROOT_NAMESPACE, 'one')).toEqual([joined ? 'deny' : 'read']);
      }
    }
  });

  it('fills templates for each entity, and again when it changes', async () => {
    const { write, policies, entities, versions } = world();
    await write('p', grant('home/{{identity.entity.name}}'));
    const view = (id: string, name: string): EntityView => ({
      id,
      name,
      metadata: {},
      aliases: [],
      groups: [],
      policies: [],
    });
    entities.set('1', view('1', 'ann')).set('2', view('2', 'bob'));
    const [ann, bob] = [entry({ entityId: '1' }), entry({ entityId: '2' })];
    expect([await can(policies, ann, 'home/ann'), await can(policies, ann, 'home/bob')]).toEqual([['read'], ['deny']]);
    expect([await can(policies, bob, 'home/ann'), await can(policies, bob, 'home/bob')]).toEqual([['deny'], ['read']]);
    entities.set('1', view('1', '*'));
    versions.set('1', '2');
    expect([await can(policies, ann, 'home/ann'), await can(policies, ann, 'home/*')]).toEqual([['deny'], ['deny']]);
    expect(await can(policies, entry(), 'home/ann')).toEqual(['deny']);
  });

  it('fills templates for each login of an entity by itself', async () => {
    const { write, policies, entities } = world();
    await write('p', grant('env/{{identity.entity.metadata.env}}'));
    entities.set('1', { id: '1', name: 'ann', metadata: {}, aliases: [], groups: [], policies: [] });
    const login = (env: string) => entry({ entityId: '1', loginAlias: { mountAccessor: 'a', metadata: { env } } });
    for (const [own, other] of [
      ['prod', 'dev'],
      ['dev', 'prod'],
    ] as const) {
      expect(await can(policies, login(own), `env/${own}`)).toEqual(['read']);
      expect(await can(policies, login(own), `env/${other}`)).toEqual(['deny']);
    }
  });

  it('adds the policies of the entity', async () => {
    const { write, policies, identityPolicies } = world();
    await write('own', grant('a'));
    identityPolicies.set('1', ['own']);
    expect(await can(policies, entry({ policies: [], entityId: '1' }), 'a')).toEqual(['read']);
    identityPolicies.set('1', []);
    expect(await can(policies, entry({ policies: [], entityId: '1' }), 'a')).toEqual(['deny']);
  });

  it('gives tokens of policies that are not there nothing, and root everything', async () => {
    const { policies } = world();
    expect(await can(policies, entry({ policies: ['gone'] }), 'a')).toEqual(['deny']);
    expect(await can(policies, entry({ policies: ['root'] }), 'a')).toEqual(['root']);
    expect(await can(policies, entry({ policies: ['response-wrapping'] }), 'cubbyhole/response')).toEqual([
      'create',
      'read',
    ]);
  });

  it('makes the default policy once, and leaves one that was changed', async () => {
    const { policies, write } = world();
    await policies.ensureBuiltIn();
    const token = entry({ policies: ['default'] });
    expect(await can(policies, token, 'auth/token/lookup-self')).toEqual(['read']);
    await write('default', grant('x'));
    await policies.ensureBuiltIn();
    expect(await can(policies, token, 'auth/token/lookup-self')).toEqual(['deny']);
  });
});

describe('the ACL of a token with an entity', () => {
  const person = (id: string): EntityView => ({ id, name: id, metadata: {}, aliases: [], groups: [], policies: [] });

  it('reads no policy again, though 500 come through groups', async () => {
    const { write, policies, identityPolicies, store } = world();
    const names = Array.from({ length: 500 }, (_, at) => `team-${String(at)}`);
    for (const name of names) await write(name, grant(name));
    identityPolicies.set('e1', names);
    const token = entry({ entityId: 'e1' });
    await policies.aclFor(token);
    store.reads = 0;
    // A batch token is another entry at each request.
    for (const same of [token, { ...token }]) expect(await can(policies, same, 'team-499')).toEqual(['read']);
    expect(store.reads).toBe(0);

    identityPolicies.set('e1', names.slice(0, -1));
    expect(await can(policies, token, 'team-499')).toEqual(['deny']);
    await write('team-0', grant('team-0', 'list'));
    expect(await can(policies, token, 'team-0')).toEqual(['list']);
  });

  it('is compiled once for each of 20,000 entities', async () => {
    const { write, policies, entities } = world();
    await policies.ensureBuiltIn();
    const shared = Array.from({ length: 50 }, (_, at) => grant(`shared/${String(at)}/*`));
    await write('p', [...shared, grant('home/{{identity.entity.id}}/*')].join('\n'));
    const tokens = Array.from({ length: 20_000 }, (_, at) => {
      const entityId = `e${String(at)}`;
      entities.set(entityId, person(entityId));
      return entry({ entityId, policies: ['default', 'p'] });
    });
    const first: unknown[] = [];
    for (const token of tokens) first.push(await policies.aclFor(token));
    let compiledAgain = 0;
    for (const [at, token] of tokens.entries()) if ((await policies.aclFor(token)) !== first[at]) compiledAgain++;
    expect(compiledAgain).toBe(0);
    const token = entry({ entityId: 'e7', policies: ['default', 'p'] });
    const paths = ['home/e7/a', 'home/e8/a', 'shared/49/a'];
    expect(await Promise.all(paths.map((path) => can(policies, token, path)))).toEqual([['read'], ['deny'], ['read']]);
  });

  it('follows a policy that changes while it is being loaded', async () => {
    const { write, policies, store } = world();
    await write('p', grant('a'));
    const { promise: changed, resolve } = Promise.withResolvers<undefined>();
    const getParsed = store.getParsed.bind(store);
    store.getParsed = ((key: string, parse: (bytes: Uint8Array) => unknown) => {
      const old = getParsed(key, parse);
      store.getParsed = getParsed;
      return changed.then(() => old);
    }) as typeof store.getParsed;
    const token = entry({ entityId: 'e1' });
    const loading = policies.aclFor(token);
    await new Promise(setImmediate);
    await write('p', grant('b'));
    resolve(undefined);
    await loading;
    expect(await can(policies, token, 'a')).toEqual(['deny']);
  });
});

it('yields before it parses or compiles a large policy, but not once that is compiled', async () => {
  const { policies, write } = world();
  const rules = Array.from({ length: 4000 }, (_, at) => `path "kv/${String(at)}" { capabilities = ["read"] }`);
  const compile = () => policies.aclOf(ROOT_NAMESPACE, ['large']);
  expect(await loopIterationsDuring(() => write('large', rules.join('\n')))).toBeGreaterThan(0);
  expect(await loopIterationsDuring(compile)).toBeGreaterThan(0);
  expect(await loopIterationsDuring(compile)).toBe(0);
});

it('yields while it lists many policies', async () => {
  const { policies, write } = world();
  for (let at = 0; at < 100; at++) await write(`p${String(at)}`, 'path "a" { capabilities = ["read"] }');
  expect(await loopIterationsDuring(() => policies.list(ROOT_NAMESPACE))).toBeGreaterThan(0);
  expect(await policies.list(ROOT_NAMESPACE)).toHaveLength(102);
});

describe('a large policy that waits to be compiled', () => {
  const text = Array.from({ length: 4000 }, (_, at) => grant(`kv/${String(at)}`)).join('\n');

  it('grants nothing if it is deleted meanwhile', async () => {
    const { policies, remove, write } = world();
    await write('p', text);
    const byToken = can(policies, entry(), 'kv/0');
    const byName = policies.aclOf(ROOT_NAMESPACE, ['p']);
    await remove('p');
    expect(await byToken).toEqual(['deny']);
    expect((await byName).capabilities(ROOT_NAMESPACE, 'kv/0')).toEqual(['deny']);
  });

  it('is compiled once, in one turn, for all requests that wait', async () => {
    const { policies, write } = world();
    await write('p', text);
    const all = Promise.all(Array.from({ length: 20 }, () => policies.aclFor(entry())));
    expect(await loopIterationsDuring(() => all)).toBeLessThan(5);
    expect(new Set(await all).size).toBe(1);
  });
});
