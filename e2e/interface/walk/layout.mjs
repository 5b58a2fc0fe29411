/** Looks at a screen on a phone, and with large text. */
import { settle } from './requests.mjs';

export const DESKTOP = { width: 1280, height: 900 };
export const PHONE = { width: 375, height: 812 };

/** Runs in a page. @returns {string[]} what is wider than its place, spills out of its box, or breaks within a word */
function layoutFaults() {
  const faults = new Set();
  const describe = (element) => `<${element.localName}> "${element.textContent.trim().slice(0, 40)}"`;
  // Text for screen readers alone is clipped away.
  const isClipped = (one) => one && (getComputedStyle(one).clipPath !== 'none' || isClipped(one.parentElement));
  const isSeen = (element) => element.checkVisibility() && !isClipped(element);
  for (const box of [document.documentElement, ...document.querySelectorAll('dialog[open]')]) {
    if (box.scrollWidth <= box.clientWidth) continue;
    const edge = box.getBoundingClientRect().right;
    const outside = [...box.querySelectorAll('*')].findLast((one) => one.getBoundingClientRect().right > edge + 1);
    faults.add(`${box.localName} is ${box.scrollWidth - box.clientWidth} px too wide: ${describe(outside ?? box)}`);
  }
  for (const box of document.querySelectorAll('a, button')) {
    const { display, overflowY } = getComputedStyle(box);
    const spills = display !== 'inline' && overflowY === 'visible' && box.scrollHeight > box.clientHeight + 3;
    if (spills && isSeen(box)) faults.add(`the text of ${describe(box)} is higher than its box`);
  }
  const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  const range = new Range();
  while (texts.nextNode()) {
    const { data, parentElement } = texts.currentNode;
    if (parentElement.closest('code, pre, textarea, output')) continue;
    for (const { 0: word, index } of data.matchAll(/(?<=^|\s)[A-Za-z]{3,12}(?=[\s,.]|$)/g)) {
      range.setStart(texts.currentNode, index);
      range.setEnd(texts.currentNode, index + word.length);
      const lines = new Set([...range.getClientRects()].filter(({ width }) => width > 0).map(({ top }) => top));
      if (lines.size > 1 && isSeen(parentElement)) faults.add(`"${word}" breaks in ${describe(parentElement)}`);
    }
  }
  return [...faults];
}

/** @param {import('playwright-core').Page} page */
export async function faultsOnPhone(page) {
  await page.setViewportSize(PHONE);
  await settle(page);
  const faults = await page.evaluate(layoutFaults);
  await page.setViewportSize(DESKTOP);
  return faults;
}

/** With Chromium's font size "Very large", at which this window is the narrowest that still has the sidebar. */
export async function faultsWithLargeText(page) {
  const devtools = await page.context().newCDPSession(page);
  const setFontSize = async (standard) => {
    await devtools.send('Page.setFontSizes', { fontSizes: { standard } });
    await settle(page);
    return page.evaluate(() => parseFloat(getComputedStyle(document.body).fontSize));
  };
  const large = await setFontSize(24);
  const faults = await page.evaluate(layoutFaults);
  const usual = await setFontSize(16);
  await devtools.detach();
  return large === usual * 1.5 ? faults : [...faults, "the text ignores the browser's font size"];
}

/** As with a browser's minimum font size, which enlarges the text and nothing around it. */
export async function faultsWithMinimumFontSize(page) {
  await page.evaluate(() => {
    const small = [...document.body.querySelectorAll('*')].filter(
      (element) => parseFloat(getComputedStyle(element).fontSize) < 20,
    );
    for (const element of small) element.style.fontSize = '20px';
    window.walk.enlarged = small;
  });
  await settle(page);
  const faults = await page.evaluate(layoutFaults);
  await page.evaluate(() => window.walk.enlarged.forEach((element) => element.style.removeProperty('font-size')));
  return faults;
}
