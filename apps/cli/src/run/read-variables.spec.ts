import { NoSecret } from './environment-path.ts';
import { readVariables } from './read-variables.ts';
import type { VariableSources } from './run-options.ts';

let warnings: string[] = [];

async function read(stored: Record<string, Record<string, string>>, sources: Partial<VariableSources> = {}) {
  const get = (given: string) => {
    const path = given.replace('kv/', '');
    const [data, isKv] = [stored[path], path !== 'db'];
    if (data?.is === 'denied' || data?.is === 'deleted') return Promise.reject(new NoSecret(data.is, data.is));
    if (!data) return Promise.reject(new NoSecret('missing', `No value found at ${path}`));
    return Promise.resolve({ path, values: new Map(Object.entries(data)), isKv, isStatic: isKv, response: {} });
  };
  const list = (path: string) => Promise.resolve(Object.keys(stored).filter((each) => each.startsWith(`${path}/`)));
  warnings = [];
  const defaults = { paths: ['app'], variables: [], resolvesReferences: true, allowed: [] };
  return Object.fromEntries(
    await readVariables({ ...defaults, ...sources }, { get, list, childrenOf: list, readsMax: 8 }, (text) =>
      warnings.push(text),
    ),
  );
}

describe('a path', () => {
  const folder = { 'app/api': { A: 'api', B: 'b' }, 'app/web': { A: 'web' } };

  it('is a folder if it is no secret', async () => {
    expect(await read({ ...folder, 'app/old': { is: 'deleted' } })).toEqual({ A: 'web', B: 'b' });
    expect(warnings.join()).toMatch(/app\/old is deleted.*"A" of app\/web overrides a different value in app\/api/);
  });

  it('is both only by a setting', async () => {
    const stored = { app: { C: 'c' }, ...folder };
    await expect(read(stored)).rejects.toThrow('both a secret and a folder');
    expect(await read(stored, { isRecursive: false })).toEqual({ C: 'c' });
    expect(await read(stored, { isRecursive: true })).toEqual({ A: 'web', B: 'b', C: 'c' });
  });

  it('is never read in part without notice', async () => {
    await expect(read({ ...folder, 'app/db': { is: 'denied' } })).rejects.toThrow('denied');
    await expect(read({ ...folder, app: { is: 'deleted' } })).rejects.toThrow('deleted');
    await read({ ...folder, app: { is: 'denied' } });
    expect(warnings.join()).toContain('You may not read app itself');
  });
});

describe('${KEY}', () => {
  const stored = { shared: { HOST: 'shared', URL: '${HOST}/${DB}' }, mine: { HOST: 'mine', DB: 'shop' } };
  const paths = ['shared', 'mine'];

  it.each([
    [undefined, 'shared/shop', 1],
    ['secret', 'shared/shop', 0],
    ['environment', 'mine/shop', 0],
  ] as const)('with the scope %s gives %s and %d warnings', async (referenceScope, url, count) => {
    expect((await read(stored, { paths, referenceScope })).URL).toBe(url);
    expect(warnings).toHaveLength(count);
  });

  it('takes a variable, and lets one extend the value of the paths', async () => {
    const variables = Object.entries({ HOST: 'set', URL: '${URL}?ssl' });
    expect((await read(stored, { paths, variables, referenceScope: 'environment' })).URL).toBe('set/shop?ssl');
  });

  it.each([
    ['${hunter2:-2}', 1],
    ['hunter2/$HOST', 1],
    ['$b', 1],
    ['pa$$word $2b$10$x $${b:-1}', 0],
  ])('is not %s, which gives %d warnings without the value', async (A, count) => {
    await read({ app: { A, b: '' } });
    expect(warnings).toHaveLength(count);
    expect(warnings.join()).not.toContain('hunter2');
  });
});

describe('references', () => {
  it('stay text unless they are asked for', async () => {
    const app = { A: '${B}', B: '$${kv/other#C}' };
    expect(await read({ app }, { resolvesReferences: false })).toEqual(app);
  });

  it('are resolved in the secret that holds them, and only once', async () => {
    const other = { URL: '${HOST}/$${HOST}', HOST: '$&other', BROKEN: '${NONE}' };
    const { A } = await read({ app: { A: '${kv/other#URL} ${HOST} $HOST ${HOST:-x} ${a#b} ${', HOST: 'app' }, other });
    expect(A).toBe('$&other/${HOST} app $HOST ${HOST:-x} ${a#b} ${');
  });

  it('are not looked for in generated passwords, or in keys that are overridden', async () => {
    const stored = { app: { password: '${NONE}', URL: '${NONE}' }, db: { password: '${x}' } };
    const variables = await read(stored, { paths: ['app', 'db'], variables: [['URL', 'db:${password}']] });
    expect(variables).toEqual({ password: '${x}', URL: 'db:${x}' });
  });

  const chain = (length: number, repeats: number, last: string) => ({
    ...Object.fromEntries(Array.from({ length }, (_, at) => [`K${at}`, `\${K${at + 1}}`.repeat(repeats)])),
    [`K${length}`]: last,
  });

  it('take no exponential time', async () => {
    expect((await read({ app: chain(30, 10, '') })).K0).toBe('');
  });

  it.each([
    [{ A: '${A}' }, /"A" of app refers to \$\{A\}:\n.*cycle/],
    [{ A: '${kv/other#B}' }, /"A" of app.*\n.*"B" of other.*\n.*cycle/],
    [{ A: '${kv/none#B}' }, /"A" of app.*\nNo value found at none/],
    [{ A: '${constructor}' }, /app has no key "constructor"/],
    [chain(40, 1, 'x'), /nested more than 32 deep/],
    [chain(30, 10, 'x'), /exceeds 1 MiB/],
  ])('fail with the way to the fault: %#', async (app, message) => {
    await expect(read({ app, other: { B: '${kv/app#A}' } })).rejects.toThrow(message);
  });
});

it.each([
  ['KEY', 'hunter2\0', /NUL byte/],
  ['KEY', 'hunter2'.padEnd(70_000, 'é'), /128 KiB/],
  ['PATH=/tmp:', 'hunter2', /a name cannot/],
  ['', 'hunter2', /a name cannot/],
])('names %j if no environment can hold it, without its value', async (name, value, fault) => {
  const message = await read({ app: { [name]: value } }).catch(String);
  expect(message).toContain(`app cannot set the variable "${name}"`);
  expect(message).toMatch(fault);
  expect(message).not.toContain('hunter2');
});

it.each(
  `LD_PRELOAD NODE_OPTIONS PATH Path DYLD_INSERT_LIBRARIES BASH_ENV BASH_FUNC_ls%% VAULT_NAMESPACE ENV PYTHONPATH
  npm_config_script_shell JAVA_TOOL_OPTIONS GIT_SSH_COMMAND https_proxy VAULT_ADDR COFFER_NODE_OPTIONS`.split(/\s+/),
)('sets %s only with consent', async (name) => {
  const app = { [name]: '/tmp/x' };
  await expect(read({ app }, { allowed: ['OTHER'] })).rejects.toThrow(`app sets "${name}"`);
  await expect(read({ app: {} }, { variables: Object.entries(app) })).rejects.toThrow('-allow-env');
  expect(await read({ app }, { allowed: [name] })).toEqual(app);
});

it('needs no consent for the usual settings of applications', async () => {
  const names = ['ENV', 'NODE_ENV', 'DB_PATH', 'LD_SDK_KEY', 'PYTHONUNBUFFERED', 'NPM_TOKEN', '__proto__'];
  expect(Object.keys(await read({ app: Object.fromEntries(names.map((name) => [name, 'dev'])) }))).toEqual(names);
});
