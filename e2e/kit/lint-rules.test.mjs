/** The project's own lint rules. */
import assert from 'node:assert/strict';
import { relative } from 'node:path';
import { it } from 'node:test';
import { ESLint } from 'eslint';
import tseslint from 'typescript-eslint';
import { git, hasCommit } from '../../tools/git.mjs';
import { tidy } from '../../tools/tidy/config.mjs';
import { errorText } from '../../tools/tidy/error-text.mjs';
import { groupOrder } from '../../tools/tidy/group-order.mjs';
import { BASELINE, newFileRules } from '../../tools/tidy/new-files.mjs';
import { root } from '../harness/program.mjs';
import { ScratchRepository } from './scratch-repository.mjs';

const FLOATING = '@typescript-eslint/no-floating-promises';

it('reports faults in new files, committed or not, and none in old ones', async (t) => {
  const repository = new ScratchRepository(['tsconfig.base.json', 'apps/ui/tsconfig.json']);
  t.after(() => repository.remove());
  repository.write('old.mjs', 'missing();');
  repository.write('before-move.mjs', 'const unused = 1;');
  repository.write('old.ts', 'export async function save() {}\nsave();');
  const baseline = repository.commit();
  git(repository.root, 'mv', 'before-move.mjs', 'moved.mjs');
  repository.write('old.mjs', 'missing(); edited();');
  repository.write('committed.mjs', 'console.log(process.pid, missing);');
  repository.write('committed.ts', "import { save } from './old.ts';\nsave();\nawait save();");
  repository.commit();
  repository.write('untracked.mjs', 'let other;');
  repository.write('apps/ui/src/untracked.tsx', "navigator.clipboard.writeText('');");

  const overrideConfig = [
    { ...tseslint.configs.base, files: ['**/*.{ts,tsx}'] },
    ...newFileRules(repository.root, baseline),
  ];
  const results = await new ESLint({ cwd: repository.root, overrideConfigFile: true, overrideConfig }).lintFiles('.');
  const found = results.map(({ filePath, messages }) => [
    relative(repository.root, filePath),
    messages.map(({ ruleId, message }) => ruleId ?? message),
  ]);
  assert.deepEqual(Object.fromEntries(found), {
    'apps/ui/src/untracked.tsx': [FLOATING],
    'committed.mjs': ['no-undef'],
    'committed.ts': [FLOATING],
    'moved.mjs': [],
    'old.mjs': [],
    'old.ts': [],
    'untracked.mjs': ['no-unused-vars'],
  });
});

it('is part of this checkout’s configuration', { skip: !hasCommit(root, BASELINE) && 'no git history' }, async () => {
  const eslint = new ESLint({ cwd: root });
  const severity = async (file, rule) => (await eslint.calculateConfigForFile(file)).rules[rule]?.[0];
  assert.equal(await severity('tools/git.mjs', 'no-undef'), 2);
  assert.equal(await severity('tools/build.mjs', 'no-undef'), undefined);
  assert.equal(await severity('libs/base/kernel/src/product-version.ts', FLOATING), 2);
  assert.equal(await severity('libs/base/kernel/src/index.ts', FLOATING), undefined);
});

it('rejects imports from a higher group of libraries', async () => {
  const overrideConfig = { plugins: { tidy: { rules: { groupOrder } } }, rules: { 'tidy/groupOrder': 'error' } };
  const eslint = new ESLint({ cwd: root, overrideConfigFile: true, overrideConfig });
  const text = `import '@coffer/http-client'; import '@coffer/core-api'; export const own = 1;
    import '@coffer/ldap-client';
    export * from '@coffer/gateway';
    await import('@coffer/auth-userpass/login');`;
  const [{ messages }] = await eslint.lintText(text, { filePath: 'libs/core/identity/src/sample.mjs' });
  assert.deepEqual(
    messages.map(({ line }) => line),
    [2, 3, 4],
  );
});

it('rejects decisions by the text of an error', async () => {
  const overrideConfig = { plugins: { tidy: { rules: { errorText } } }, rules: { 'tidy/errorText': 'error' } };
  const eslint = new ESLint({ cwd: root, overrideConfigFile: true, overrideConfig });
  const text = `print(error.message.trim(), error.errors.join('; '), error.has('sealed'));
    error.message.startsWith('a');
    /a/.test(error?.errors.join());
    errors.some((text) => text === 'a');
    messageOf(error).includes('a');`;
  const [{ messages }] = await eslint.lintText(text, { filePath: 'sample.mjs' });
  assert.deepEqual(
    messages.map(({ line }) => line),
    [2, 3, 4, 5],
  );
});

it('lets no handler read policies or interpret a decision', async () => {
  const eslint = new ESLint({
    cwd: root,
    overrideConfigFile: true,
    overrideConfig: tidy,
    ruleFilter: ({ ruleId }) => ruleId === 'tidy/one-decision',
  });
  const code =
    "import { decide, permits } from '@coffer/core-authorizer';\nconst { acl } = a;\nb.acl.decide();\nc.aclFor();";
  const count = async (file) => (await eslint.lintText(code, { filePath: `libs/core/${file}` }))[0].messages.length;
  assert.equal(await count('secrets/src/search.ts'), 4);
  assert.equal(await count('policies/src/trial/policy-trial.path.ts'), 4);
  assert.equal(await count('pipeline/src/stages/authorize.stage.ts'), 3);
  assert.equal(await count('authorizer/src/decide.ts'), 0);
});
