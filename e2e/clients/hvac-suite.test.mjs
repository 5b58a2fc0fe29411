/** hvac's own integration tests, unedited, with this build as `vault`. hvac-suite.json lists what does not pass, and why. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { consulProgram } from '../../libs/testing/dist/databases/index.js';
import { coffer } from '../harness/program.mjs';
import { environment, skipWithout } from '../vault/programs.mjs';
import expected from './hvac-suite.json' with { type: 'json' };
import { hvacSuite } from './hvac-suite.mjs';

const SUITE = 'tests/integration_tests/';

describe("hvac's integration suite", { skip: skipWithout(), timeout: 1_500_000 }, () => {
  const cwd = mkdtempSync(join(tmpdir(), 'coffer-hvac-'));
  let results;
  after(() => rmSync(cwd, { recursive: true }));

  before(() => {
    const { python, archive } = hvacSuite();
    execFileSync('tar', ['-xzf', archive, '--strip-components=1'], { cwd });
    mkdirSync(join(cwd, 'bin'));
    symlinkSync(coffer, join(cwd, 'bin/vault'));
    // conda-forge's Consul predates this flag. The suite never reads its output, so a pipe would block it.
    const consul = `#!/bin/bash\nexec '${consulProgram()}' \${@/-grpc-tls-port=-1} >/dev/null\n`;
    writeFileSync(join(cwd, 'bin/consul'), consul, { mode: 0o755 });
    const env = environment({ HOME: cwd, PATH: `${cwd}/bin:${process.env.PATH}` });
    const args = ['-m', 'pytest', '-q', '--color=no', '--tb=line', '-o', 'addopts=', '--json-report', SUITE];
    const { status } = spawnSync(python, args, { cwd, env, stdio: 'inherit' });
    assert.ok(status === 0 || status === 1, `pytest exited with ${status}`);
    const { tests } = JSON.parse(readFileSync(join(cwd, '.report.json'), 'utf8'));
    results = Object.groupBy(tests, ({ outcome }) => (outcome === 'error' ? 'failed' : outcome));
  });

  it('fails exactly the listed tests', () => {
    const failed = (results.failed ?? []).map(({ nodeid }) => nodeid.slice(SUITE.length));
    assert.deepEqual(failed.sort(), Object.values(expected.failed).flat().sort());
  });

  it('passes and skips as many tests as listed', () => {
    assert.deepEqual([results.passed?.length, results.skipped?.length], [expected.passed, expected.skipped]);
  });
});
