/** The lint check for import cycles. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { it } from 'node:test';

const CHECK = join(import.meta.dirname, '../../tools/tidy/import-cycles.mjs');

/** Each file `b` gets one of the statements, and is imported by the file `a` beside it. */
function check(t, statements) {
  const root = mkdtempSync(join(tmpdir(), 'coffer-cycles-'));
  t.after(() => rmSync(root, { recursive: true }));
  for (const [file, text] of Object.entries(statements)) {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), `${text};\n`);
    writeFileSync(join(root, file.replace('/b.', '/a.')), `import { b } from './b.${file.split('.').at(-1)}';\n`);
  }
  return spawnSync(process.execPath, [CHECK, root], { encoding: 'utf8' });
}

it('reports a cycle through each kind of run-time import', (t) => {
  const statements = {
    'apps/ui/src/b.tsx': "import { a } from './a.tsx'",
    'e2e/subject/b.mjs': "import * as a from '../subject/a.mjs'",
    'libs/comment/src/b.ts': "import {\n  // It's needed; see below.\n  a,\n} from './a.ts'",
    'libs/default/src/b.ts': "import a, { other } from './a.ts'",
    'libs/export-all/src/b.ts': "export * from './a.ts'",
    'libs/export-named/src/b.ts': "export { a as other } from './a.ts'",
    'libs/inline-type/src/b.ts': "import { type A } from './a.ts'",
    'libs/lines/src/b.ts': "import {\n  a,\n  other,\n} from './a.ts'",
    'libs/side-effect/src/b.ts': "import './a.ts'",
    'tools/b.mjs': "export * as a from './a.mjs'",
  };
  const { status, stderr } = check(t, statements);
  const reported = [...stderr.matchAll(/^import cycle: (\S+) -> (\S+) -> \1$/gm)].map(([, , file]) => file);
  assert.deepEqual(reported, Object.keys(statements));
  assert.equal(status, 1);
});

it('accepts imports of types, dynamic imports and imports of built files', (t) => {
  const { status, stderr } = check(t, {
    'e2e/built/b.mjs': "import { a } from './dist/a.js'",
    'libs/dynamic/src/b.ts': "export const load = () => import('./a.ts')",
    'libs/export-type/src/b.ts': "export type * from './a.ts'",
    'libs/type/src/b.ts': "import type {\n  A,\n} from './a.ts'",
  });
  assert.deepEqual({ status, stderr }, { status: 0, stderr: '' });
});
