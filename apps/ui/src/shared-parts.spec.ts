import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const SOURCE = dirname(fileURLToPath(import.meta.url));
const FILES = globSync('**/*.{ts,tsx}', { cwd: SOURCE }).filter((file) => !file.includes('.spec.'));

/** Each rule has the code that goes around a shared part, and the files that may have it. */
const RULES: readonly (readonly [string, RegExp, RegExp])[] = [
  ['the refresh after a write to api/freshness.ts', /\binvalidateQueries\(/, /^(?:session|shell|screens\/gate)\//],
  ['the busy state of an action to useAction', /\bsetBusy\(|\bisBusy: true/, /^(?:parts\/use-action|screens\/gate\/)/],
  ['the failure of a button to ActionButton', /\bsay\(notDone\(/, /^parts\/(?:action-button|use-action)/],
  ['requests to api/call.ts', /(?<![\w.])fetch\(|\bXMLHttpRequest\(/, /^api\//],
];

it.each(RULES)('leaves %s', (_, code, allowed) => {
  const found = FILES.filter((file) => code.test(readFileSync(join(SOURCE, file), 'utf8')));
  // A pattern that matches nothing would check nothing.
  expect(found).not.toEqual([]);
  expect(found.filter((file) => !allowed.test(file))).toEqual([]);
});
