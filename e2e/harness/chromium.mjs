/** Debian's Chromium, as a person uses it. */
import { join } from 'node:path';
import { chromium } from 'playwright-core';

const executablePath = join(import.meta.dirname, 'chromium.sh');

/** Root may not have Chromium's sandbox; and what it opens here are our own pages. */
export const openChromium = () =>
  chromium.launch({ executablePath, args: process.getuid?.() === 0 ? ['--no-sandbox'] : [] });

/** Browsers tell of refusals as well. Answers are judged by the tests that ask for them. */
const REFUSAL = /^Failed to load resource: the server responded with a status of/;

/**
 * A new page, with all that the browser complains about: what a content security policy stopped is among it.
 *
 * @param {import('playwright-core').Browser} browser
 */
export async function openPage(browser) {
  const context = await browser.newContext();
  // Guards against a hang, like `eventually`: a busy machine needs more than Playwright's 30 s.
  context.setDefaultTimeout(120_000);
  const page = await context.newPage();
  const complaints = [];
  page.on('console', (message) => {
    if (message.type() === 'error' && !REFUSAL.test(message.text())) complaints.push(message.text());
  });
  page.on('pageerror', (error) => void complaints.push(error.message));
  return { page, complaints };
}
