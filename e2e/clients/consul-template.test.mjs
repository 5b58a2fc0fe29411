/**
 * The engine of consul-template, a Go module, runs the table of its own tests. Ours has to make the same of each row.
 *
 *   COFFER_CONSUL_TEMPLATE=1 node --test e2e/clients/consul-template.test.mjs
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { before, describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { secretValue } from '../../libs/clients/agent/dist/secrets/secret-value.js';
import { AgentTemplate } from '../../libs/clients/agent/dist/templates/agent-template.js';
import { silentLog, systemRandom } from '../../libs/base/kernel/dist/index.js';
import { TemplateError } from '../../libs/formats/go-template/dist/index.js';
import { root } from '../program.mjs';
import { NO_ANSWER, serveAnswers } from './consul-template-answers.mjs';

const skip = !process.env.COFFER_CONSUL_TEMPLATE && 'the long form alone: COFFER_CONSUL_TEMPLATE';
const MODULE = 'github.com/hashicorp/consul-template';
const cwd = join(import.meta.dirname, 'go-consul-template');
const specVectors = JSON.parse(readFileSync(join(root, 'libs/clients/agent/testdata/functions.json'), 'utf8'));

/** The rows that do not agree, by how ours refuses them. One that begins to agree has to leave. */
const REFUSED = {
  // A program in Go that embeds the engine brings this one.
  'function "toUpTest" not defined': 'external_func',
};
const reasons = new Map(
  Object.entries(REFUSED).flatMap(([reason, names]) => names.split(/\s+/).map((name) => [name, reason])),
);

/** The table lies within a test function: it becomes a function of our program. */
function tableFile(tests) {
  const [, rows] = /^func TestTemplate_Execute\([^]*?^\tcases := ([^]*?^\t\}$)\n\n/m.exec(tests);
  const [certificate] = /^const testCert = `[^`]*`/m.exec(tests);
  return `package main
    import ("fmt"; "log"; "os"; "strings"; . "${MODULE}/template"; dep "${MODULE}/dependency"; "github.com/hashicorp/consul/api")
    ${certificate}
    func init() { table = func() []tableRow { t, f := log.Default(), os.Stdin; return ${rows} } }`;
}

function byOriginal(templates) {
  const env = { ...process.env, GOFLAGS: '-mod=readonly -buildvcs=false' };
  const go = (args, input) => execFileSync('go', args, { cwd, env, input, encoding: 'utf8', maxBuffer: 2 ** 28 });
  const folder = mkdtempSync(join(tmpdir(), 'coffer-consul-template-'));
  try {
    const { Dir } = JSON.parse(go(['mod', 'download', '-json', MODULE]));
    const [table, overlay] = [join(folder, 'table.go'), join(folder, 'overlay.json')];
    writeFileSync(table, tableFile(readFileSync(join(Dir, 'template/template_test.go'), 'utf8')));
    writeFileSync(overlay, JSON.stringify({ Replace: { [join(cwd, 'table.go')]: table } }));
    return JSON.parse(go(['run', `-overlay=${overlay}`, '.'], JSON.stringify(templates)));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** How the original begins its name of a query. */
function nameOf({ key }) {
  const [kind, place] = key.split(' ');
  const [path, version] = place.split(/\?(?:version=)?/);
  if (kind === 'read') return `vault.read(${path}${version ? `.v${version}` : ''})`;
  return { write: `vault.write(${path} `, list: `vault.list(${path})`, certificate: 'vault.pki(', file: 'file(' }[kind];
}

/** The value that the original had for a query; undefined where it had none. */
async function valueFor(query, answers) {
  if (query.needsNoToken) {
    const found = await query.ask().catch((error) => assert.match(error.message, new RegExp(NO_ANSWER)));
    return found?.value;
  }
  const [, answer] = Object.entries(answers).find(([name]) => name.startsWith(nameOf(query))) ?? [];
  if (answer?.Cert === undefined) return answer?.Data ? secretValue({ data: answer.Data }) : answer;
  const { value } = await query.ask({ send: async () => ({ data: { certificate: answer.Cert } }) });
  // The row's certificate has empty lines around it, which no server sends.
  value.fields.set('Cert', answer.Cert.replace(answer.Cert.trim(), value.fields.get('Cert').trim()));
  return value;
}

async function byOurs({ template, failsOnMissingKey, denied, env, answers }) {
  const remote = await serveAnswers(answers);
  const variables = { ...Object.fromEntries(env.map((pair) => pair.split(/=(.*)/s, 2))), ...remote.env };
  const world = { env: variables, clock: { nowMs: () => 0 }, random: systemRandom, log: silentLog };
  const source = { contents: template, failsOnMissingKey, denied: denied ?? [] };
  try {
    const own = new AgentTemplate(source, { destination: '/dev/null', renewalThreshold: 0.9 }, world);
    const [queries, values] = [[], new Map()];
    own.render((query) => void queries.push(query));
    for (const query of queries) values.set(query.key, await valueFor(query, answers));
    const { text } = own.render(({ key }) => (values.get(key) === undefined ? undefined : { value: values.get(key) }));
    return text === undefined ? { waits: true } : { text };
  } catch (error) {
    if (error instanceof TemplateError) return { fails: error.reason };
    throw error;
  } finally {
    remote.close();
  }
}

function agrees({ text, fails, waits }, ours) {
  return fails ? 'fails' in ours : isDeepStrictEqual(ours, waits ? { waits } : { text: atob(text ?? '') });
}

describe("consul-template's engine", { skip }, () => {
  let table;
  let given;
  before(() => void ({ table, given } = byOriginal(specVectors.map(({ template }) => template))));

  it('makes of the rows of its table what ours makes', async (test) => {
    const rows = table.filter(({ name }) => !reasons.has(name));
    const differing = [];
    for (const row of rows) {
      const ours = await byOurs(row);
      if (!agrees(row, ours))
        differing.push({ name: row.name, template: row.template, original: atob(row.text ?? ''), ours });
    }
    assert.deepEqual(differing, []);
    assert.equal(table.length, 136);
    test.diagnostic(`${rows.length} of ${table.length} rows agree`);
  });

  it('has other rows, which ours refuses for the reason that is named', async () => {
    const rows = table.filter(({ name }) => reasons.has(name));
    assert.deepEqual(rows.map(({ name }) => name).sort(), [...reasons.keys()].sort());
    for (const row of rows) {
      const { fails } = await byOurs(row);
      assert.ok(fails?.includes(reasons.get(row.name)), `${row.name}: ${fails}`);
    }
  });

  it('makes the vectors that the specs have', () => {
    const made = given.map(({ template, fails, text }) => (fails ? { template } : { template, text: text ?? '' }));
    assert.deepEqual(made, specVectors);
  });
});
