/** Double-clicks the buttons of a screen, and those of the dialogs and forms that they open. */
import { settle } from './requests.mjs';

/** Runs in a page: fills the empty fields in front, so that their buttons have something to send. */
function fillFields() {
  const front = [...document.querySelectorAll('dialog[open]')].at(-1) ?? document.querySelector('main');
  const setValue = (field, value) => {
    // React listens for the event, and ignores a value that is set through its own setter.
    Reflect.set(Object.getPrototypeOf(field), 'value', value, field);
    field.dispatchEvent(new Event(field.localName === 'select' ? 'change' : 'input', { bubbles: true }));
  };
  const fields = [...(front?.querySelectorAll('input, textarea, select') ?? [])].filter(
    (field) => field.value === '' && !field.disabled && field.checkVisibility(),
  );
  const isBlocked = front?.querySelector('.button:disabled');
  for (const field of fields.filter(({ required }) => required || isBlocked)) {
    if (field.localName === 'select') setValue(field, [...field.options].find(({ value }) => value)?.value ?? '');
    else if (['text', 'textarea', 'password', 'number'].includes(field.type)) setValue(field, '1');
  }
}

/** Runs in a page. @returns the first button in front that is not among `pressed`, scrolled into view */
function nextButton([place, pressed]) {
  const PASSIVE = /^(Cancel|Close|Discard|Keep|Stay|Copy|Hide|Choose|Switch to)\b/;
  const dialog = [...document.querySelectorAll('dialog[open]')].at(-1);
  const front = dialog ?? document.querySelector('main');
  const title = dialog?.querySelector('h2')?.textContent ?? '';
  for (const button of front?.querySelectorAll('button:enabled:not([role=radio], .log *, .name-picker *)') ?? []) {
    const text = (button.textContent.trim() || button.ariaLabel) ?? '';
    const name = [place, title, text].filter(Boolean).join(' > ');
    if (pressed.includes(name) || PASSIVE.test(text) || !button.checkVisibility()) continue;
    button.scrollIntoView({ block: 'center' });
    window.walk.button = button;
    const { x, y, width, height } = button.getBoundingClientRect();
    return { name, x: x + width / 2, y: y + height / 2 };
  }
  return undefined;
}

/** A fast server responds before the second click of a double click. @returns the writes of that click */
async function clickAfterResponse(page) {
  await settle(page);
  const box = await page.evaluate(() => window.walk.button.getBoundingClientRect().toJSON());
  await page.mouse.move(box.x + box.width / 2, box.y + box.height / 2);
  await page.mouse.down({ clickCount: 2 });
  await page.mouse.up({ clickCount: 2 });
  await settle(page);
  return page.evaluate(() => window.walk.release());
}

/** Presses Escape, and agrees to lose what was typed. @returns whether there was a dialog, and it has closed */
async function closeDialog(page) {
  const dialogs = page.locator('dialog[open]');
  const count = await dialogs.count();
  if (count === 0) return false;
  await page.keyboard.press('Escape');
  await settle(page, 2);
  if ((await dialogs.count()) > count) await dialogs.getByRole('button', { name: /^Discard/ }).click();
  return (await dialogs.count()) < count;
}

/**
 * @param {import('playwright-core').Page} page which shows the screen
 * @param {{place: string, pressed: string[], reopen: () => Promise<void>}} walk `pressed` is shared by all screens
 * @returns {Promise<{button: string, writes: {line: string, body: string}[]}[]>} for each button that wrote
 */
export async function doubleClickAll(page, { place, pressed, reopen }) {
  const results = [];
  const url = page.url();
  for (;;) {
    await page.evaluate(() => void (window.walk.isHolding = true));
    await page.evaluate(fillFields);
    await settle(page, 2);
    const button = await page.evaluate(nextButton, [place, pressed]);
    if (!button) {
      if (await closeDialog(page)) continue;
      return results;
    }
    pressed.push(button.name);
    await page.mouse.dblclick(button.x, button.y);
    await settle(page);
    const writes = await page.evaluate(() => window.walk.release());
    if (writes.length > 0) {
      results.push({ button: button.name, writes: [...writes, ...(await clickAfterResponse(page))] });
    } else {
      // Two clicks open and close a form, whose buttons are wanted too.
      await page.evaluate(() => window.walk.button.ariaExpanded === 'false' && window.walk.button.click());
    }
    if (page.url() !== url) await reopen();
  }
}
