/**
 * pkilint and zlint. Each judges a folder of files `KIND-name.pem`, where KIND is cert or crl; pkilint takes `ocsp-name.der`, too.
 *
 * @typedef {{file: string, rule: string, isError: boolean, detail: string}} Finding
 */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { cleanEnvironment } from '../harness/cluster.mjs';
import { pythonPrograms } from '../../libs/testing/dist/databases/index.js';

const here = import.meta.dirname;

const OUTPUT = { encoding: 'utf8', maxBuffer: 2 ** 29 };

/** Both print a line of JSON for each file. */
const reportsIn = (said) => said.split('\n').flatMap((line) => (line.startsWith('{') ? [JSON.parse(line)] : []));

/** @returns {Finding[]} */
export function pkilint(folder) {
  const python = join(pythonPrograms('e2e-pkilint', join(here, 'python/pkilint-requirements.txt')), 'python');
  const reports = reportsIn(execFileSync(python, [join(here, 'python/lint.py'), folder], OUTPUT));
  assert.equal(reports.length, readdirSync(folder).length);
  return reports.flatMap(({ file, results }) =>
    results.flatMap(({ node_path: path, finding_descriptions: found }) =>
      found.map(({ code, severity, message }) => ({
        file,
        rule: code,
        isError: severity !== 'WARNING',
        detail: `${path} ${message ?? ''}`,
      })),
    ),
  );
}

/** Rules for authorities that the public trusts, such as which kinds of names there are. */
const PUBLIC_RULES = 'CABF_BR,CABF_EV,CABF_CS_BR,CABF_SMIME_BR,Apple,Mozilla,ETSI_ESI';

/** zlint ends at a file that it cannot read: that is an error of the file, and the others are judged by another call. */
function zlintReports(files) {
  if (files.length === 0) return [];
  const { status, stdout, stderr } = spawnSync('go', ['tool', 'zlint', `-excludeSources=${PUBLIC_RULES}`, ...files], {
    ...OUTPUT,
    cwd: join(here, 'go-zlint'),
    env: { ...cleanEnvironment(), GOFLAGS: '-mod=readonly' },
  });
  const reports = reportsIn(stdout);
  if (status === 0) return reports;
  assert.match(stderr, /unable to parse input/);
  const unreadable = { unreadable: { result: 'fatal', details: stderr } };
  return [...reports, unreadable, ...zlintReports(files.slice(reports.length + 1))];
}

/** @returns {Finding[]} */
export function zlint(folder) {
  const files = readdirSync(folder).filter((name) => name.endsWith('.pem'));
  const reports = zlintReports(files.map((name) => join(folder, name)));
  assert.equal(reports.length, files.length);
  return reports.flatMap((report, index) => {
    const file = files[index];
    const applied = Object.entries(report).filter(([, { result }]) => !['NA', 'NE'].includes(result));
    assert.ok(applied.length > 0, `no rule of zlint applies to ${file}`);
    return applied
      .filter(([, { result }]) => result !== 'pass')
      .map(([rule, { result, details = '' }]) => ({
        file,
        rule,
        isError: !['info', 'warn'].includes(result),
        detail: details,
      }));
  });
}
