import type { ReadableView } from './storage-view.ts';

const PAGE = 500;

/** The keys below a prefix, at any depth and without the prefix. They are read a page at a time. */
export async function* recordKeys(view: ReadableView, prefix: string): AsyncGenerator<string> {
  for (let from = prefix; ;) {
    const keys = await view.keys({ from, to: `${prefix}\u{10ffff}`, limit: PAGE });
    yield* keys.map((key) => key.slice(prefix.length));
    if (keys.length < PAGE) return;
    from = `${keys.at(-1) ?? ''}\0`;
  }
}
