/** What the pages offer to be copied does what it says: each command runs, and each policy is enough for it. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { dirname } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { call, must, startDevServer } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';
import { signInByToken } from './person.mjs';
import { SCREENS, fillScreens } from './screens.mjs';

/** Screens that show nothing of the API, what is for other machines, or an action whose result differs each time. */
const WITHOUT =
  /^(access-\w+|project.*|account|overview|audit-entry|new-policy|snapshots|import|engine-path|ssh|pki|database|transit|totp|try-login|no-screen|tools|new-token|one-time-link|approvals|incident|replication|rotation(-form)?)$/;
const run = promisify(execFile);

describe('what is copied from the web interface', () => {
  let server;
  let browser;
  let page;

  const ask = async (method, path, body) => (await must(server, method, path, body))?.data;
  /** What a shell prints, in which somebody has pasted it. */
  const pasted = async (text, token = server.token) => {
    const path = `${dirname(coffer)}:${process.env.PATH}`;
    const env = { PATH: path, HOME: server.folder, VAULT_ADDR: server.url, VAULT_TOKEN: token };
    return (await run('sh', ['-c', text], { env })).stdout;
  };
  const tokenOf = async (policy) => {
    await ask('POST', 'sys/policies/acl/copied', { policy });
    const body = { policies: ['copied'] };
    return (await call(server.url, 'POST', 'auth/token/create', { body, token: server.token })).body.auth.client_token;
  };

  before(async () => {
    // One after the other: what was started is ended, also after a failure.
    browser = await openChromium();
    server = await startDevServer();
    await fillScreens(ask, server.folder);
    ({ page } = await openPage(browser));
    await signInByToken(page, `${server.url}/ui/`, server.token);
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  const shown = Object.entries(SCREENS).filter(([name]) => !WITHOUT.test(name));
  for (const [at, there] of new Map(shown.map(([, { at, there }]) => [at, there])))
    it(`does what it says: ${at}`, async () => {
      await page.goto(`${server.url}/ui/${at}`);
      await page.getByText(there).or(page.getByLabel(there)).first().waitFor();
      const folded = page.getByText('Copy as a command');
      if (await folded.isVisible()) await folded.click();
      const forms = new Map();
      for (const choice of await page.getByRole('radiogroup', { name: 'Copy as' }).getByRole('radio').all()) {
        await choice.click();
        forms.set(await choice.innerText(), await page.locator('.copy-as .snippet').innerText());
      }
      const [command, curl, policy] = ['Command line', 'curl', 'Policy'].map((name) => forms.get(name));
      assert.ok((await pasted(command)).trim().length > 0, command);
      const answer = JSON.parse(await pasted(curl.replace('curl', 'curl -s')));
      assert.ok(answer.data, `${curl}: ${JSON.stringify(answer)}`);
      // The details of a finding need further rights.
      const compared = at === 'checks' ? `${command} | grep -o 'result:[a-z]*'` : command;
      if (policy) assert.equal(await pasted(compared, await tokenOf(policy)), await pasted(compared));
    });

  it('has a way back: the command line takes the address of a page', async () => {
    const address = `${server.url}/ui/secret/secret/production/shop/stripe`;
    assert.equal((await pasted(`coffer kv get -field=api_key ${address}`)).trim(), 'z');
    assert.match(await pasted(`coffer read ${address}`), /api_key:z/);
    assert.match(await pasted(`coffer read ${server.url}/ui/policies/shop`), /secret\/data\/\+\/shop/);
    assert.match(await pasted(`coffer kv list ${server.url}/ui/secret/secret/production/shop`), /adyen/);
    await assert.rejects(pasted(`coffer read ${server.url}/ui/sessions`), /does not identify an API path/);
  });
});
