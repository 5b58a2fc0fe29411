/** Templates by Go's `text/template` and by ours. COFFER_TEMPLATES=100000 is the long form; COFFER_TEMPLATES_SEED draws others. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { GoTemplate, TemplateError, toBytesText } from '../../libs/base/go-template/dist/index.js';
import { SeededRandom } from '../../libs/testing/dist/sim/seeded-random.js';
import { root, testSeed } from '../harness/program.mjs';
import { randomTemplate } from './random-templates.mjs';

const { COFFER_TEMPLATES: count = '3000', COFFER_TEMPLATES_SEED: seed = String(testSeed(1)) } = process.env;
const { data, vectors } = JSON.parse(readFileSync(join(root, 'libs/base/go-template/testdata/vectors.json'), 'utf8'));

/** @returns {(string | null)[]} in base64; null where a template fails */
function byGo(templates) {
  const cwd = join(import.meta.dirname, 'go-templates');
  const input = JSON.stringify({ data, templates });
  return JSON.parse(execFileSync('go', ['run', '.'], { cwd, input, encoding: 'utf8', maxBuffer: 2 ** 30 }));
}

function goValue(value) {
  if (typeof value === 'string') return toBytesText(value);
  if (Number.isSafeInteger(value)) return BigInt(value);
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(goValue);
  return new Map(Object.entries(value).map(([key, member]) => [toBytesText(key), goValue(member)]));
}

const dot = goValue(data);

function byOurs(template) {
  try {
    return btoa(new GoTemplate(template).run(dot));
  } catch (error) {
    if (error instanceof TemplateError) return null;
    throw error;
  }
}

describe("Go's own templates", { skip: spawnSync('go', ['version']).status !== 0 && '"go" is not installed' }, () => {
  it('make the vectors that the specs have', () => {
    assert.deepEqual(
      byGo(vectors.map(({ template }) => template)),
      vectors.map(({ text = null }) => text),
    );
  });

  it('make of random templates what ours make', (test) => {
    const random = new SeededRandom(Number(seed));
    const templates = Array.from({ length: Number(count) }, () => randomTemplate(random));
    const texts = byGo(templates);
    const made = texts.filter((text) => text !== null).length;
    test.diagnostic(`${templates.length} templates, of which ${made} make a text`);
    assert.ok(made > templates.length / 4, 'too many fail in both');
    const differing = templates
      .map((template, at) => [template, texts[at], byOurs(template)])
      .filter(([, go, ours]) => go !== ours)
      .sort(([a], [b]) => a.length - b.length)
      .map(([template, go, ours]) => JSON.stringify({ template, go: go && atob(go), ours: ours && atob(ours) }));
    assert.equal(
      differing.length,
      0,
      `${differing.length} differ; the shortest:\n${differing.slice(0, 40).join('\n')}`,
    );
  });
});
