'use strict';

const { formatFiles, installPackagesTask, updateJson } = require('@nx/devkit');
const { filesOfAuth, filesOfSecret } = require('./files.cjs');

const NAME = /^[a-z][a-z0-9]*(-[a-z0-9]+)*$/;
/** The end of the list. */
const LIST_END = /\n\];\s*$/;

/**
 * Names and places of a type: `two-words` is made by `TwoWordsEngine` or `TwoWordsMethod`. Many names are of both kinds
 * (`ldap`, `kubernetes`), so their modules differ as well.
 */
function namesOf(name, kind, external) {
  const pascal = name
    .split('-')
    .map((word) => word[0].toUpperCase() + word.slice(1))
    .join('');
  const isAuth = kind === 'auth';
  return {
    name,
    kind,
    external,
    moduleName: `${pascal}${isAuth ? 'Auth' : ''}Module`,
    className: `${pascal}${isAuth ? 'Method' : 'Engine'}`,
    loginName: `${pascal[0].toLowerCase()}${pascal.slice(1)}Login`,
    packageName: `@coffer/${external ? 'external' : isAuth ? 'auth' : 'engine'}-${name}`,
    folder: `libs/plugins/${external ? 'external' : isAuth ? 'auth' : 'secrets'}/${name}`,
  };
}

function addReference(tree, file, path) {
  updateJson(tree, file, (json) => ({ ...json, references: [...json.references, { path }] }));
}

/** @throws Error where the list of plugins is not as expected */
function addToServer(tree, { name, kind, folder, packageName, moduleName }) {
  updateJson(tree, 'apps/server/package.json', (json) => ({
    ...json,
    dependencies: { ...json.dependencies, [packageName]: '0.1.0' },
  }));
  addReference(tree, 'apps/server/tsconfig.json', `../../${folder}`);
  const file = 'apps/server/src/plugins.ts';
  const text = tree.read(file, 'utf8');
  if (!LIST_END.test(text)) throw new Error(`${file} does not end with the list of plugins`);
  const load = `async () => (await import('${packageName}')).${moduleName}`;
  const plugin = `{ kind: '${kind}', names: ['${name}'], load: ${load} }`;
  tree.write(
    file,
    text.replace(LIST_END, () => `\n${plugin},\n];\n`),
  );
}

/** `coffer login -method=NAME`. @throws Error where the list of methods is not as expected */
function addToShell(tree, { name, folder, packageName, loginName }) {
  updateJson(tree, 'apps/cli/package.json', (json) => ({
    ...json,
    dependencies: { ...json.dependencies, [packageName]: '0.1.0' },
  }));
  addReference(tree, 'apps/cli/tsconfig.json', `../../${folder}`);
  const file = 'apps/cli/src/login-methods.ts';
  const text = tree.read(file, 'utf8');
  const end = text.indexOf('\n];\n', text.indexOf('const LOGIN_METHODS'));
  if (end === -1) throw new Error(`${file} has no list of methods`);
  const method = `{ names: ['${name}'], load: async () => (await import('${packageName}/login')).${loginName} }`;
  tree.write(file, `${text.slice(0, end)}\n  ${method},${text.slice(end)}`);
}

/**
 * `nx g @coffer/nx:engine NAME --kind=secret|auth`: a project that type-checks, passes its spec and serves. With
 * `--external` it is a plugin for Coffer and Vault, and no part of the server.
 *
 * @param {import('@nx/devkit').Tree} tree
 * @param {{ readonly name: string, readonly kind?: 'secret' | 'auth', readonly external?: boolean }} options
 * @throws Error for a name that is not kebab-case or is taken
 */
module.exports = async function engineGenerator(tree, { name, kind = 'secret', external = false }) {
  if (!NAME.test(name)) throw new Error(`expected a name in kebab-case, not "${name}"`);
  if (kind !== 'secret' && kind !== 'auth') throw new Error(`expected the kind secret or auth, not "${kind}"`);
  const names = namesOf(name, kind, external);
  if (tree.exists(names.folder)) throw new Error(`${names.folder} is there already`);
  const files = kind === 'auth' ? filesOfAuth(names) : filesOfSecret(names);
  for (const [path, text] of Object.entries(files)) tree.write(`${names.folder}/${path}`, text);
  addReference(tree, 'tsconfig.json', names.folder);
  if (!external) addToServer(tree, names);
  if (!external && kind === 'auth') addToShell(tree, names);
  await formatFiles(tree);
  return () => {
    const next = external
      ? `To bundle ${names.folder}, run: npm run bundle -w ${names.packageName}`
      : `${names.folder} is listed in apps/server/src/plugins.ts.`;
    process.stdout.write(`\n${next}\n`);
    // Links the new package; nothing is fetched that is not there.
    installPackagesTask(tree, true);
  };
};
