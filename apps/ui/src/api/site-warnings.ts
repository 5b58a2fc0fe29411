/* Warnings that withdrawn access may still work in another region or on another server, from any screen's write. */

const ABOUT_SITES = /(?:performance secondar|former primary).{1,200} may (?:honor|serve)|may still be valid/;

let current: readonly string[] = [];
const listeners = new Set<() => void>();

export const siteWarnings = {
  get: (): readonly string[] => current,
  set(warnings: readonly string[]): void {
    current = warnings;
    for (const listener of listeners) listener();
  },
  subscribe: (listener: () => void): (() => void) => {
    listeners.add(listener);
    return () => listeners.delete(listener);
  },
};

/** @param text the body of a successful write */
export function noteSiteWarnings(text: string): void {
  if (!text.startsWith('{') || !ABOUT_SITES.test(text)) return;
  const { warnings } = JSON.parse(text) as { readonly warnings?: readonly string[] | null };
  const found = warnings?.filter((warning) => ABOUT_SITES.test(warning)) ?? [];
  if (found.length > 0) siteWarnings.set(found);
}
