/** From a `.env` file to a running program in production: three users in a namespace, through a standby. */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { Cluster, must } from '../harness/cluster.mjs';
import { startCoffer } from '../harness/running-command.mjs';
import { HANDS } from './hands.mjs';
import { assertNowhere, signIn } from './person.mjs';
import { PASSWORD, createTeam } from './team.mjs';

const DSN = 'https://key@errors.example.com/7';

let browser;
let cluster;
let standby;
let users;

before(async () => {
  browser = await openChromium();
  cluster = await Cluster.start({ nodes: 3, settings: 'ui = true\n' });
  standby = { url: (await cluster.standbys())[0].url, token: cluster.token };
  users = await createTeam(standby);
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

async function signInAs(name, hands, context) {
  const { page, complaints } = await openPage(browser);
  context.after(async () => {
    await page.context().close();
    assert.deepEqual(complaints, []);
  });
  await signIn(page, `${standby.url}/ui/?namespace=shop`, name, PASSWORD);
  return { page, ...hands(page), see: (text) => page.getByText(text).first().waitFor() };
}

/** Runs the line of the secret's page, with `-watch`. */
async function runWatched({ page }) {
  const line = await page.getByRole('region', { name: 'Run a program' }).locator('pre').innerText();
  const flags = /^coffer run (.+) -- /.exec(line)[1].split(' ');
  const { url, token } = users.operator;
  const env = { PATH: process.env.PATH, HOME: cluster.folder, VAULT_ADDR: url, VAULT_TOKEN: token };
  const program = ['sh', '-c', 'echo "$PORT [$SENTRY_DSN]"; exec cat'];
  return startCoffer(['run', '-watch', ...flags, '--', ...program], { env, cwd: cluster.folder });
}

for (const [name, hands] of Object.entries(HANDS))
  it(`imports, compares, requests, reviews and runs by ${name}`, async (context) => {
    await must(standby, 'POST', `shop/secret/data/prod/${name}`, { data: { PORT: '443' } });
    const operator = await signInAs('operator', hands, context);
    await operator.press(`prod/${name}`);
    const running = await runWatched(operator);
    await running.printed(/443 \[\]/);

    const developer = await signInAs('developer', hands, context);
    await developer.press('Secrets');
    await developer.press('Import a secret');
    await developer.type('Path in secret/', `dev/${name}`);
    await developer.type('Paste .env, JSON or YAML', `PORT=3000\nSENTRY_DSN="${DSN}"`);
    await developer.press('Create');
    await developer.press('All environments');
    await developer.press(`Compare keys of ${name}`);
    await developer.see('2 keys: 1 missing, 1 different.');
    await developer.press('Promote SENTRY_DSN to Production');
    await developer.press('Promote');
    await developer.type(/^Reason/, 'Report errors');
    await developer.press('Request approval');
    await developer.see('Waiting for approval');

    const reviewer = await signInAs('reviewer', hands, context);
    await reviewer.press(/^Approvals ?1/);
    await reviewer.page.getByRole('heading', { name: 'Approvals' }).waitFor();
    await reviewer.press(`Change secret/prod/${name}`);
    for (const text of ['Keys: 1 added, 1 unchanged.', 'developer (userpass)', 'Report errors'])
      await reviewer.see(text);
    await assertNowhere(reviewer.page, DSN);
    await reviewer.press('Show values');
    await reviewer.see(DSN);
    await reviewer.press('Approve…');
    await reviewer.press('Approve');

    await developer.press('Run');
    await developer.see('Promoted 1 key to Production as version 2.');
    await running.printed(/\[https/);
    running.child.kill();
    assert.equal((await running.ended).stdout, `443 []\n443 [${DSN}]\n`);
  });
