/** A person at the web interface, with a mouse or with the keyboard alone. */
import assert from 'node:assert/strict';

/** Somebody gives up after so many presses of Tab, but not before the element has had time to appear. */
const TABS_MAX = 120;
const APPEAR_MS_MAX = 120_000;

/** Signs in by user name and password. @param {import('playwright-core').Page} page */
export async function signIn(page, url, name, password) {
  await page.goto(url);
  await page.getByRole('combobox', { name: 'Method' }).selectOption('userpass');
  await page.getByLabel('Username').fill(name);
  await page.getByRole('textbox', { name: 'Password' }).fill(password);
  await page.getByRole('button', { name: 'Sign in', exact: true }).click();
  await page.getByRole('navigation', { name: 'Main' }).waitFor();
}

/** Submits the sign-in form, or its MFA form. @param {Record<string, string>} typed by the label of each field */
export async function submitSignIn(page, typed) {
  for (const [name, text] of Object.entries(typed)) await page.getByRole('textbox', { name, exact: true }).fill(text);
  await page.getByRole('button', { name: 'Sign in', exact: true }).click();
}

/** Signs in by a token. */
export async function signInByToken(page, url, token) {
  await page.goto(url);
  await page.getByRole('combobox', { name: 'Method' }).selectOption('Token');
  await page.getByRole('textbox', { name: 'Token' }).fill(token);
  await page.getByRole('button', { name: 'Sign in', exact: true }).click();
  await page.getByRole('navigation', { name: 'Main' }).waitFor();
}

/** The name of the button that opens the account menu. */
export const ACCOUNT_MENU = /^Account menu/;

/**
 * @param {import('playwright-core').Page} page
 * @param {'Lock' | 'Manual' | 'Your account'} name
 */
export async function chooseInAccountMenu(page, name) {
  await page.getByRole('button', { name: ACCOUNT_MENU }).click();
  await page.getByRole(name === 'Lock' ? 'button' : 'link', { name, exact: true }).click();
}

/** What a screen reader would say of the element that has the focus; of one in a bar, the bar's name, too. */
const focused = (page) =>
  page.evaluate(() => {
    let element = document.activeElement;
    // An editor has a tree of its own.
    while (element?.shadowRoot?.activeElement) element = element.shadowRoot.activeElement;
    const text = (element?.labels?.[0] ?? element)?.cloneNode(true);
    for (const hidden of text?.querySelectorAll('[aria-hidden=true], select, textarea') ?? []) hidden.remove();
    const label = element?.getAttribute('aria-label') ?? text?.textContent ?? '';
    const bar = element?.closest('[role=group], [role=radiogroup]')?.getAttribute('aria-label') ?? '';
    return [label.trim(), bar];
  });

/**
 * Presses Tab, or an arrow, until the element of that name has the focus.
 *
 * @param {string | RegExp} name
 */
export async function reach(page, name, key = 'Tab') {
  const seen = [];
  const isIt = (label) => (typeof name === 'string' ? label === name : name.test(label));
  const untilMs = performance.now() + APPEAR_MS_MAX;
  while (seen.length < TABS_MAX || performance.now() < untilMs) {
    const labels = await focused(page);
    if (labels.some(isIt)) return;
    seen.push(labels[0].slice(0, 30));
    await page.keyboard.press(key);
  }
  assert.fail(`${key} does not lead to "${name}", but to ${seen.slice(-TABS_MAX).join(' | ')}`);
}

/** Holds the page's next write until `action` is done, so that no background refresh notices its effect first. */
export async function beforeNextWrite(page, action) {
  let isDone = false;
  await page.route('**/ui/v1/**', async (route) => {
    const request = route.request();
    const isRead = request.method() === 'GET' || /capabilities-self|policies\/trial|sys\/internal/.test(request.url());
    if (!isRead && !isDone) {
      isDone = true;
      await action();
    }
    await route.fallback();
  });
}

/** The headers by which a page asks the server in its session. */
export async function sessionHeaders(page) {
  const { origin, port } = new URL(page.url());
  const cookies = (await page.context().cookies()).filter(({ name }) => name.endsWith(`-${port}`));
  return {
    cookie: cookies.map(({ name, value }) => `${name}=${value}`).join('; '),
    'x-coffer-half': await page.evaluate(() => localStorage.getItem('coffer-half')),
    'x-coffer-place': origin,
    'x-coffer-session': 'idle',
  };
}

/** Fails if a text is anywhere in the page, its inputs, its editors, its storage or its address. @param {string[]} but where it may be */
export async function assertNowhere(page, text, but = []) {
  const found = await page.evaluate((wanted) => {
    const inputs = [...document.querySelectorAll('input, textarea')].map(({ value }) => value);
    const editors = [...document.querySelectorAll('*')].map(({ shadowRoot }) => shadowRoot?.textContent ?? '');
    const places = {
      page: document.documentElement.outerHTML,
      inputs: inputs.join('\n'),
      editors: editors.join('\n'),
      title: document.title,
    };
    const storage = {
      local: JSON.stringify(localStorage),
      session: JSON.stringify(sessionStorage),
      cookie: document.cookie,
    };
    const all = { ...places, ...storage, address: location.href };
    return Object.keys(all).filter((place) => all[place].includes(wanted));
  }, text);
  assert.deepEqual(found, but, `"${text}" is there`);
}
