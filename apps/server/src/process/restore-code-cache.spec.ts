import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

/** V8 accepts precompiled code only if it has this tag, which depends on the flags. */
function cacheTag(flags: readonly string[], script = ''): string {
  const printTag = `${script}; console.log((await import('node:v8')).cachedDataVersionTag())`;
  return execFileSync(process.execPath, [...flags, '--input-type=module', '--eval', printTag], { encoding: 'utf8' });
}

it("makes V8 accept Node's precompiled code under the server's heap flags", () => {
  const flags = ['--max-semi-space-size=32', '--initial-old-space-size=80'];
  const module = pathToFileURL(join(import.meta.dirname, 'restore-code-cache.ts')).href;
  const restore = `(await import(${JSON.stringify(module)})).restoreCodeCache()`;
  const usualTag = cacheTag([]);
  expect(cacheTag(flags)).not.toBe(usualTag);
  expect(cacheTag(flags, restore)).toBe(usualTag);
});
