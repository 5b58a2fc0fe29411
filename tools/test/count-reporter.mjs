import { resolve } from 'node:path';

/**
 * A reporter for `node --test` that prints what counts.mjs reads. Node's own totals omit a skipped suite, and count a file
 * without tests as one that passed.
 *
 * @param {AsyncIterable<import('node:test/reporters').TestEvent>} events
 */
export default async function* countReporter(events) {
  let [passed, failed] = [0, 0];
  const skipped = [];
  for await (const { type, data } of events) {
    if (type !== 'test:pass' && type !== 'test:fail') continue;
    if (data.skip !== undefined) skipped.push(`skipped: ${data.name}${data.skip === true ? '' : ` (${data.skip})`}\n`);
    else if (data.details.error?.failureType === 'subtestsFailed') continue;
    else if (type === 'test:fail' || data.todo !== undefined) {
      failed++;
      // Node prints errors at the end, which a task that then hangs never reaches.
      yield `failed: ${data.name}: ${data.details.error?.message.slice(0, 2000) ?? 'to do'}\n`;
    } else if (data.details.type !== 'suite' && resolve(data.name) !== data.file) passed++;
  }
  yield `\n${skipped.join('')}${passed} passed, ${failed} failed, ${skipped.length} skipped\n`;
}
