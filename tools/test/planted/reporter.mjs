/**
 * A reporter for `node --test` that writes a line of JSON for each test: a `TestResult` of verdict.mjs.
 *
 * @param {AsyncIterable<import('node:test/reporters').TestEvent>} events
 */
export default async function* resultReporter(events) {
  for await (const { type, data } of events) {
    if ((type !== 'test:pass' && type !== 'test:fail') || data.skip !== undefined) continue;
    const { error } = data.details;
    yield `${JSON.stringify({ name: data.name, failure: error && `${error.failureType}: ${error.message}` })}\n`;
  }
}
