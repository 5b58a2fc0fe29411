/** Any JSON goes through the editor of a secret without a change: as text, and as a form on the way. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { call, startDevServer } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { testSeed } from '../harness/program.mjs';
import { signInByToken } from './person.mjs';

const SEED = Number(process.env.COFFER_JSON_SEED ?? testSeed(1));
const ROUNDS = isLong ? 12 : 3;
const SCALARS = [
  'null',
  'true',
  '0.10',
  '1e400',
  '12345678901234567890',
  '""',
  '"a b"',
  '"</script>"',
  '"ü😀"',
  '"\\n"',
];
const NAMES = ['a', '__proto__', 'constructor', 'ü.b', ' x ', '{"', 'toString', 'a/b'];

/** The same numbers each time (xorshift). */
function numbers(seed) {
  let state = seed * 0x9e3779b9;
  return (below) => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return (state >>> 0) % below;
  };
}

function valueText(next, depth) {
  const kind = next(depth > 0 ? 4 : 2);
  if (kind < 2) return SCALARS[next(SCALARS.length)];
  if (kind === 2) return `[${Array.from({ length: next(4) }, () => valueText(next, depth - 1)).join()}]`;
  return objectText(next, depth - 1, next(4));
}

/** JSON whose numbers JavaScript would round. */
function objectText(next, depth, count) {
  const names = new Set(Array.from({ length: count }, () => NAMES[next(NAMES.length)]));
  return `{${[...names].map((name) => `${JSON.stringify(name)}:${valueText(next, depth)}`).join()}}`;
}

describe('a secret that is edited as JSON', () => {
  let server;
  let browser;
  let page;

  before(async () => {
    // One after the other: what was started is ended, also after a failure.
    browser = await openChromium();
    server = await startDevServer();
    const body = { data: { a: 'stored' } };
    assert.equal((await call(server.url, 'POST', 'secret/data/any', { body, token: server.token })).status, 200);
    ({ page } = await openPage(browser));
    await signInByToken(page, `${server.url}/ui/secret/secret/any`, server.token);
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  const stored = async () => {
    const headers = { 'x-vault-token': server.token };
    return (await fetch(`${server.url}/v1/secret/data/any`, { headers })).text();
  };

  const next = numbers(SEED);
  for (let round = 1; round <= ROUNDS; round++) {
    const json = objectText(next, 3, 1 + next(6));
    it(`is stored as it was typed, number ${round}`, async () => {
      await page.reload();
      await page.getByRole('button', { name: 'Edit' }).click();
      await page.getByRole('radio', { name: 'JSON (shows values)' }).click();
      await page.getByRole('textbox', { name: 'The secret as JSON' }).fill(json);
      await page.getByRole('radio', { name: 'Form', exact: true }).click();
      await page.getByLabel('Name of a new key').waitFor();
      await page.getByRole('radio', { name: 'JSON (shows values)' }).click();
      await page.getByRole('textbox', { name: 'The secret as JSON' }).waitFor();
      await page.getByRole('button', { name: 'Save', exact: true }).click();
      await page.getByRole('button', { name: 'Edit' }).waitFor();
      // The server answers in one line, and keeps numbers as they were written.
      assert.ok((await stored()).includes(`"data":{"data":${json},`), `${json} became ${await stored()}`);
    });
  }
});
