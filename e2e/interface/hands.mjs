/** How a person works at the web interface: with a mouse, or by the keyboard alone. Both do the same by the same names. */
import { isLong } from '../harness/long.mjs';
import { eventually } from '../harness/program.mjs';
import { reach } from './person.mjs';

const PRESSED = ['button', 'link', 'option', 'checkbox', 'radio'];
const FILLED = ['textbox', 'searchbox', 'combobox'];

/** What is in front counts: a dialog, or the page once the dialog has gone. */
async function find(page, roles, name) {
  const exact = typeof name === 'string';
  return eventually(`${roles.join(' or ')} "${name}"`, async () => {
    const dialog = page.getByRole('dialog').last();
    const front = (await dialog.isVisible()) ? dialog : page;
    for (const role of roles) {
      const found = front.getByRole(role, { name, exact }).first();
      if (await found.isVisible()) return found;
    }
    return undefined;
  });
}

const mouse = (page) => ({
  press: async (name) => (await find(page, PRESSED, name)).click(),
  type: async (name, text) => {
    const input = await find(page, FILLED, name);
    await input.click();
    await input.fill('');
    await input.pressSequentially(text);
  },
  /** Takes one of a few that stand side by side. */
  choose: async (_, name) => (await find(page, PRESSED, name)).click(),
  select: async (name, option) => (await find(page, ['combobox'], name)).selectOption(option),
});

const keyboard = (page) => ({
  press: async (name) => {
    await reach(page, name);
    const isBox = await page.evaluate(() => document.activeElement.type === 'checkbox');
    await page.keyboard.press(isBox ? 'Space' : 'Enter');
  },
  type: async (name, text) => {
    await reach(page, name);
    await page.keyboard.press('Control+a');
    await page.keyboard.type(text);
  },
  choose: async (among, name) => {
    // Tab leads to the bar, and arrows from one to the next.
    await reach(page, among);
    await reach(page, name, 'ArrowRight');
    await page.keyboard.press('Enter');
  },
  select: async (name, option) => {
    await reach(page, name);
    await page.keyboard.type(option);
  },
});

export const HANDS = { mouse, keyboard };

/** The entries of `HANDS` to run a task with: all in a long run, otherwise the named one. */
export const testedHands = (name) => Object.entries(HANDS).filter(([each]) => isLong || each === name);
