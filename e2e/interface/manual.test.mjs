/** The manual that a node serves beside the web UI, in a browser. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { Cluster, startDevServer } from '../harness/cluster.mjs';
import { root } from '../harness/program.mjs';
import { chooseInAccountMenu, signInByToken } from './person.mjs';

describe('the manual', () => {
  let server;
  let browser;
  before(async () => {
    browser = await openChromium();
    server = await startDevServer();
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  it('opens from the UI and finds PKI by "CRL", with requests to the node only', async () => {
    const { page: ui } = await openPage(browser);
    const origins = new Set();
    const errors = [];
    ui.context().on('request', (request) => origins.add(new URL(request.url()).origin));
    await signInByToken(ui, `${server.url}/ui/`, server.token);
    ui.context().on('console', (message) => {
      if (message.page() !== ui && message.type() === 'error' && !message.location().url.endsWith('favicon.ico'))
        errors.push(message.text());
    });
    const [page] = await Promise.all([ui.waitForEvent('popup'), chooseInAccountMenu(ui, 'Manual')]);
    await page.getByRole('heading', { level: 1, name: 'Coffer manual' }).waitFor();
    assert.equal(
      (await page.locator('nav summary').allTextContents()).join(),
      'Getting started,Applications,Concepts,Secrets engines,Auth methods,' +
        'Clients,Operations,Kubernetes,Reference,Security,Internals',
    );
    for (const [query, name] of [
      ['python', 'python'],
      ['hardening', 'hardening'],
      ['grafana', 'monitoring'],
      ['password policy', 'password-policies'],
      ['pyhton', 'python'],
      ['anisble', 'ansible'],
    ]) {
      await page.getByRole('searchbox').fill(query);
      await page.locator(`#results li:nth-child(-n+3) a[href*="/${name}.html"]`).first().waitFor();
    }
    await page.getByRole('searchbox').fill('CRL');
    await page.locator('#results a[href*="/secrets/pki.html"]').first().click();
    await page.waitForURL(/\/ui\/docs\/secrets\/pki\.html/);
    await page.locator('article table').first().waitFor();
    assert.equal(await page.locator('header').evaluate((side) => side.offsetWidth), 280, 'the style sheet applies');
    assert.deepEqual([[...origins], errors], [[server.url], []]);
  });

  it('has the content security policy of the UI, and serves only its own files', async () => {
    const [ui, docs] = await Promise.all(['/ui/', '/ui/docs'].map((path) => fetch(server.url + path)));
    assert.equal(docs.url, `${server.url}/ui/docs/`);
    assert.match(docs.headers.get('content-security-policy'), /default-src 'none'/);
    assert.equal(docs.headers.get('content-security-policy'), ui.headers.get('content-security-policy'));
    for (const path of ['missing.html', '..%2fbundle%2fcoffer.mjs'])
      assert.equal((await fetch(`${server.url}/ui/docs/${path}`)).status, 404, path);
  });

  it('has every page, and no link to a file that it lacks', () => {
    const site = join(root, 'apps/cli/dist/docs');
    const files = new Set(globSync('**/*.*', { cwd: site }));
    const pages = [...files].filter((name) => name.endsWith('.html'));
    assert.equal(pages.length, globSync('docs/**/*.md', { cwd: root }).length);
    const broken = pages.flatMap((name) =>
      [...readFileSync(join(site, name), 'utf8').matchAll(/<\w+ [^>]*?(?:href|src)="(?!\w+:)([^"#]+)/g)]
        .filter(([, target]) => !files.has(join(dirname(name), target)))
        .map(([, target]) => `${name}: ${target}`),
    );
    assert.deepEqual(broken, []);
  });

  it('is not served without the UI', async () => {
    const cluster = await Cluster.start({ nodes: 1 });
    try {
      assert.equal((await fetch(`${cluster.nodes[0].url}/ui/docs/`)).status, 404);
    } finally {
      await cluster.stop();
    }
  });
});
