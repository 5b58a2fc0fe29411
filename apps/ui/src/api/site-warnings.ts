import { Observable } from './observable.ts';

/** The server's warnings about what the user has done on any screen. The shell shows them until they are dismissed. */
export const siteWarnings = new Observable<readonly string[]>([]);

/** Shows the warnings of a response. @param text its body, which need not be JSON */
export function noteSiteWarnings(text: string): void {
  // Most responses are parsed only once, by their caller.
  if (!/^\{.*"warnings":\s*\[/s.test(text)) return;
  showWarnings((JSON.parse(text) as { readonly warnings?: readonly string[] | null }).warnings ?? []);
}

/** Earlier ones stay, since one action may send several requests. */
export function showWarnings(warnings: readonly string[]): void {
  if (warnings.length > 0) siteWarnings.set([...new Set([...siteWarnings.get(), ...warnings])]);
}

/** Takes warnings from the shell, because the user has read them, or a screen shows them beside its result. */
export function dismissWarnings(warnings: readonly string[]): void {
  const others = siteWarnings.get().filter((warning) => !warnings.includes(warning));
  if (others.length < siteWarnings.get().length) siteWarnings.set(others);
}
