/** docs/getting-started/first-secret.md works as printed. */
import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { dirname } from 'node:path';
import { it } from 'node:test';
import { isPossible } from '../document/sandboxes.mjs';
import { blocksOf, inOwnTerminal, runScript } from '../harness/printed-commands.mjs';
import { coffer } from '../harness/program.mjs';

it('stores a secret, and lets an application read it', { skip: !isPossible() && 'needs root and overlayfs' }, () => {
  const [server, ...rest] = blocksOf('getting-started/first-secret.md');
  const script = [
    'cd "$(mktemp -d)"; export HOME=$PWD',
    inOwnTerminal(server, 'grep -q "Root Token" terminal.log'),
    ...rest.map((block) => `${block}echo`),
    'VAULT_TOKEN=$APP_TOKEN coffer token lookup 2>&1 || true',
    'VAULT_ADDR= coffer status 2>&1 || true',
    'kill $!; wait $!; coffer status 2>&1 || true',
  ];
  const output = runScript(script.join('\n'), {
    cwd: tmpdir(),
    env: { PATH: `${dirname(coffer)}:${process.env.PATH}` },
  });
  assert.match(output, /^second-password\s*first-password$/m);
  assert.match(output, /"data":\{"data":\{[^}]*"password":"second-password"/);
  assert.match(output, /^read\ndeny$/m);
  // The page's common errors.
  assert.match(output, /permission denied[^]*server gave HTTP response to HTTPS client[^]*connection refused/);
});
