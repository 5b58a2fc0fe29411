/** Go's engine runs the tables of its own tests, which come with the toolchain. Ours has to make the same of each row. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { GoTemplate, TemplateError, fromBytesText } from '../../libs/base/go-template/dist/index.js';
import { FUNCTIONS, valueOf } from './go-values.mjs';

const skip = spawnSync('go', ['version']).status !== 0 && '"go" is not installed';

/** As many as Go 1.26 has. */
const ROWS_MIN = 724;

/** The tables are private to their packages: a file of ours joins the tests of each. */
function vectorsByGo(folder) {
  const env = { ...process.env, ROWS: join(folder, 'rows.json'), VECTORS: join(folder, 'vectors.json') };
  const go = (...args) => execFileSync('go', args, { cwd: folder, env, encoding: 'utf8' });
  for (const [name, file] of Object.entries({ 'text/template/parse': 'parse.go', 'text/template': 'template.go' })) {
    const place = join(go('list', '-f={{.Dir}}', name).trim(), 'write_test.go');
    const Replace = { [place]: join(import.meta.dirname, 'go-templates/_tables', file) };
    writeFileSync(join(folder, 'overlay.json'), JSON.stringify({ Replace }));
    go('test', '-overlay=overlay.json', '-vet=off', '-count=1', '-run=^TestWrite(Rows|Vectors)$', name);
  }
  return JSON.parse(readFileSync(env.VECTORS, 'utf8'));
}

function outcomeOf({ template, left, right, dot }) {
  let fails = 'reading';
  try {
    const read = new GoTemplate(template, { functions: Object.keys(FUNCTIONS), left, right });
    fails = 'running';
    return { text: fromBytesText(read.run(valueOf(dot) ?? undefined, { functions: Object.entries(FUNCTIONS) })) };
  } catch (error) {
    if (error instanceof TemplateError) return { fails };
    throw error;
  }
}

it("makes of each row of Go's tables the same text, or fails at the same step", { skip }, (test) => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-go-tables-'));
  test.after(() => rmSync(folder, { recursive: true }));
  const vectors = vectorsByGo(folder);
  test.diagnostic(
    `${vectors.length} rows, of which ${vectors.filter(({ outcome }) => !outcome.fails).length} make a text`,
  );
  assert.ok(vectors.length >= ROWS_MIN, `${vectors.length} rows`);
  const differing = vectors
    .map((row) => ({ name: row.name, template: row.template, go: row.outcome, ours: outcomeOf(row) }))
    .filter(({ go, ours }) => !isDeepStrictEqual(go, ours));
  assert.deepEqual(
    differing.map((row) => JSON.stringify(row)),
    [],
  );
});
