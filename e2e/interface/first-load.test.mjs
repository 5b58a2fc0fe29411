/** What a browser loads before somebody can do something: less than 300 kB, and ready within a second of its processor. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { startDevServer } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { signInByToken } from './person.mjs';

const BYTES_MAX = 300_000;

describe('the first load of the web interface', () => {
  let server;
  let browser;

  before(async () => {
    // One after the other: what was started is ended, also after a failure.
    browser = await openChromium();
    server = await startDevServer();
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  it('is small and soon done, and asks nobody else', async (context) => {
    const { page } = await openPage(browser);
    const devtools = await page.context().newCDPSession(page);
    let bytes = 0;
    const hosts = new Set();
    devtools.on('Network.responseReceived', ({ response }) => void hosts.add(new URL(response.url).origin));
    devtools.on('Network.loadingFinished', ({ encodedDataLength }) => void (bytes += encodedDataLength));
    await devtools.send('Network.enable');
    await devtools.send('Performance.enable', { timeDomain: 'threadTicks' });
    await page.goto(`${server.url}/ui/`);
    await page.getByRole('textbox', { name: 'Token' }).waitFor();
    const { metrics } = await devtools.send('Performance.getMetrics');
    const busyMs = 1000 * metrics.find(({ name }) => name === 'TaskDuration').value;
    const firstBytes = bytes;
    await signInByToken(page, `${server.url}/ui/`, server.token);
    await page.getByRole('heading', { name: /^Serving/ }).waitFor();
    context.diagnostic(`${firstBytes} bytes and ${Math.round(busyMs)} ms to sign in, ${bytes} bytes to the overview`);
    assert.ok(bytes < BYTES_MAX, `${bytes} bytes`);
    // Depends on the machine.
    if (isLong) assert.ok(busyMs < 1000, `${busyMs} ms`);
    assert.deepEqual([...hosts], [server.url]);
  });
});
