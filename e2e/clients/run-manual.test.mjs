/** The pages of `coffer run` work as printed, apart from the address. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { startDevServer } from '../harness/cluster.mjs';
import { blocksOf } from '../harness/printed-commands.mjs';
import { shell } from '../harness/printed-examples.mjs';

it("imports, runs, compares and promotes with the tutorial's policy", async (t) => {
  const { url, folder, stop } = await startDevServer();
  t.after(stop);
  const [five, , example, share, policy] = blocksOf('getting-started/run-a-program.md');
  const run = (script, env) =>
    shell(script, folder, { HOME: folder, VAULT_ADDR: url, npm_config_update_notifier: 'false', ...env });
  await run(example);
  await run(policy, { VAULT_TOKEN: 'root' });
  const token = await run('coffer token create -policy=shop-developer -field=token', { VAULT_TOKEN: 'root' });

  const output = await run(`echo ${token} | ${five}`);
  assert.match(output, /^3000$[^]*API_KEY[^]*written to: secret\/shop\/prod \(version 1\)/m);
  assert.doesNotMatch(output, /example/);
  assert.match(await run('coffer kv list secret/shop'), /dev\nprod/);
  assert.equal((await run(share)).match(/^3000$/gm).length, 2);
  const [references] = blocksOf('applications/run.md', 'References');
  assert.match(await run(references), /^postgres:\/\/db\.example\.com\/shop$/m);
});
