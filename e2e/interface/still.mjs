/** Makes screens the same in each run: time, chance, ports and letters. */
import { execFileSync, spawnSync } from 'node:child_process';

/** Pages tell how long ago something was: here it is always as long. */
const [FILLED_AT, SEEN_AT] = ['2026-06-15 12:00:00', '2026-06-15T14:30:00Z'];

export const hasClock = spawnSync('faketime', ['--version']).status === 0;

/**
 * The environment of a server whose clock stands still, while its timers go on. Not by `faketime` itself, which would stand between this
 * process and the server.
 */
export const stoppedClock = () => ({
  LD_PRELOAD: execFileSync('faketime', ['-f', `@${FILLED_AT}`, 'printenv', 'LD_PRELOAD'])
    .toString()
    .trim(),
  FAKETIME: FILLED_AT,
  FAKETIME_DONT_FAKE_MONOTONIC: '1',
  TZ: 'UTC',
});

/** The policy of a page stops style sheets, and not those of scripts. */
function useFont(font) {
  const sheet = new CSSStyleSheet();
  sheet.replaceSync(`:root { --sans: '${font}' !important; --mono: '${font} Mono' !important; }`);
  document.adoptedStyleSheets = [sheet];
}

/** @param {import('playwright-core').Browser} browser */
export async function openStillPage(browser) {
  const context = await browser.newContext({ locale: 'en-GB', timezoneId: 'UTC', reducedMotion: 'reduce' });
  await context.addInitScript(useFont, 'DejaVu Sans');
  const page = await context.newPage();
  // A guard: beside many other tests a page takes a while.
  page.setDefaultTimeout(120_000);
  if (hasClock) await page.clock.setFixedTime(new Date(SEEN_AT));
  return page;
}

/** Runs in a page: puts the same into the place of all that is another one in each run. */
export function hideChance() {
  const zeros = (text) => text.replace(/[^:-]/g, '0');
  const CHANCE = [
    [/(?<=Version )\S+/g, '1.0.0'],
    [/(?<=127\.0\.0\.1:)\d+/g, '8200'],
    [/(?<=cluster-)[0-9a-f]{8}/g, zeros],
    [/(?<=\/coffer-dev-)\w{6}/g, zeros],
    [/\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b/g, zeros],
    [/\b[0-9a-f]{2}([:-][0-9a-f]{2}){7,}\b/gi, zeros],
    [/\b[0-9a-f]{2}(:[0-9a-f]{2}){3}(?=…|$)/g, zeros],
    [/[\w+/]{60,}=*/g, zeros],
    [/(?<="remote_port": )\d+/g, '50000'],
    [/^\d{3} ?\d{3}$/g, zeros],
  ];
  const still = (text) => CHANCE.reduce((said, [each, other]) => said.replace(each, other), text);
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  while (walker.nextNode()) {
    const { currentNode } = walker;
    if (still(currentNode.data) !== currentNode.data) currentNode.data = still(currentNode.data);
  }
  for (const element of document.querySelectorAll('[aria-label]')) element.ariaLabel = still(element.ariaLabel);
  for (const field of document.querySelectorAll('input, textarea')) {
    if (still(field.value) === field.value) continue;
    // As if typed, or React would put its own value back.
    Reflect.set(Object.getPrototypeOf(field), 'value', still(field.value), field);
    field.dispatchEvent(new Event('input', { bubbles: true }));
  }
}
