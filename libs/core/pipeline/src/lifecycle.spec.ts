import { readFileSync } from 'node:fs';

/** A numbered stage of the drawing: ` 4 forward`. */
const DRAWN = /^ ?(\d+) ([a-z-]+)/gm;
/** A numbered stage of the code: `// 4 forward`. */
const CODED = /(?<=\/\/ )\d+ [a-z-]+$/gm;

describe('the stages of a request', () => {
  it('are those that docs/internals/lifecycle.md draws, in that order', () => {
    const page = readFileSync(new URL('../../../../docs/internals/lifecycle.md', import.meta.url), 'utf8');
    const drawing = page.slice(page.indexOf('```text'), page.indexOf('```', page.indexOf('```text') + 3));
    const drawn = [...drawing.matchAll(DRAWN)].map(([, number, name]) => `${String(number)} ${String(name)}`);
    expect(drawn).toEqual(readFileSync(new URL('lifecycle.ts', import.meta.url), 'utf8').match(CODED));
  });
});
