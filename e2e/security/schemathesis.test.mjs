/**
 * Schemathesis asks for all that the OpenAPI document has: no answer may be a 5xx or one that the document does not
 * have, and none may come without the token that it wants.
 *
 * COFFER_SCHEMATHESIS=pki,transit has it ask for these secrets engines, too.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { call, startDevServer } from '../harness/cluster.mjs';
import { pythonPrograms } from '../../libs/testing/dist/databases/index.js';

const CHECKS = [
  'not_a_server_error',
  'status_code_conformance',
  'content_type_conformance',
  'response_schema_conformance',
  'ignored_auth',
];

/**
 * What ends or seals the server, its token or its storage, or never ends its answer; metrics, which a development
 * server shows to everybody; and ACME, which says by JSON without any text that it is off, as in Vault.
 */
const LEFT_OUT =
  '^/sys/(seal|step-down|monitor|raw|audit/|storage/raft|rotate|init|unseal|generate-root|rekey|loggers|metrics|pprof|quotas' +
  '|events/subscribe|revoke|leases/revoke|wrapping/rewrap)|^/auth/token/(revoke|tidy)|^/ssh/(config/ca|issuers/import)|/acme/';

it('a server does what its OpenAPI document says', { timeout: 800_000 }, async () => {
  const server = await startDevServer();
  const folder = mkdtempSync(join(tmpdir(), 'coffer-schemathesis-'));
  try {
    for (const type of (process.env.COFFER_SCHEMATHESIS ?? '').split(',').filter((name) => name !== ''))
      await call(server.url, 'POST', `sys/mounts/${type}`, { token: server.token, body: { type } });
    const { body } = await call(server.url, 'GET', 'sys/internal/specs/openapi', { token: server.token });
    const document = join(folder, 'openapi.json');
    writeFileSync(document, JSON.stringify(body));
    const program = join(
      pythonPrograms('e2e-schemathesis', join(import.meta.dirname, 'schemathesis-requirements.txt')),
      'st',
    );
    const settings = {
      url: `${server.url}/v1`,
      header: `X-Vault-Token: ${server.token}`,
      checks: CHECKS.join(),
      phases: 'fuzzing',
      'max-examples': '1',
      'exclude-path-regex': LEFT_OUT,
      'request-timeout': '60',
      'suppress-health-check': 'all',
      'generation-database': 'none',
      warnings: 'off',
    };
    const options = Object.entries(settings).map(([name, value]) => `--${name}=${value}`);
    const { code, output } = await new Promise((resolve) => {
      const args = ['run', document, '--no-color', '--continue-on-failure', ...options];
      execFile(program, args, { cwd: folder, maxBuffer: 1 << 26 }, (error, stdout, stderr) =>
        resolve({ code: error?.code ?? 0, output: stdout + stderr }),
      );
    });
    assert.equal(code, 0, output);
    const [, tested = 0] = /Tested: +(\d+)/.exec(output) ?? [];
    assert.ok(Number(tested) > 250, output);
  } finally {
    await server.stop();
    rmSync(folder, { recursive: true, force: true });
  }
});
