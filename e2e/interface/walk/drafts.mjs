/** Types into the fields of a screen, and tries to leave it. */
import { settle } from './requests.mjs';

const TEXT = 'draft';
/** These only choose what the page shows or opens, as a search does. */
const NO_DRAFT = /^(Program to run|Name of the new policy|name\s?Name of the)/;
const FIELD =
  ':is(textarea, input:is([type=text], [type=password], :not([type])), [contenteditable=true])' +
  ':not([readonly], :disabled, [role=search] *, [role=combobox]):visible';

const textOf = (field) => field.evaluate((element) => element.value ?? element.textContent);

/** In a dialog, no link can be reached: Escape is the way out. */
async function leave(page, isInDialog) {
  if (isInDialog) await page.keyboard.press('Escape');
  else await page.locator('.side nav a:not([aria-current])').last().click();
  await settle(page);
}

/**
 * Types into the first field of each form on the screen, and into the first one outside the forms.
 *
 * @param {import('playwright-core').Page} page
 * @param {() => Promise<void>} reopen shows the screen again after it was left
 * @returns {Promise<{typed: number, lost: string[]}>} how many drafts there were, and the fields that lost theirs
 */
export async function lostDrafts(page, reopen) {
  const isInDialog = (await page.locator('dialog[open]').count()) > 0;
  const fields = page.locator(isInDialog ? 'dialog[open]' : 'main.page').locator(FIELD);
  const found = await fields.evaluateAll((all) =>
    all.map((one, position) => ({
      position,
      name: one.ariaLabel ?? one.labels?.[0]?.textContent.slice(0, 40) ?? '',
      form: [...document.forms].indexOf(one.form),
    })),
  );
  const drafts = found.filter(({ name }) => !NO_DRAFT.test(name));
  const firsts = [...Map.groupBy(drafts, ({ form }) => form).values()].map(([first]) => first);
  const lost = [];
  for (const { position, name } of firsts) {
    const field = fields.nth(position);
    const before = await textOf(field);
    await field.fill(TEXT);
    await leave(page, isInDialog);
    const keep = page
      .getByRole('dialog', { name: 'Discard your changes?' })
      .getByRole('button', { name: 'Keep editing' });
    if (await keep.isVisible()) {
      await keep.click();
      if ((await textOf(field)) !== TEXT) lost.push(name);
      await field.fill(before);
    } else {
      lost.push(name);
      await reopen();
    }
  }
  return { typed: firsts.length, lost };
}
