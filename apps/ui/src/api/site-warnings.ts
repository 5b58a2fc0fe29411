import type { WarningDetail } from '@coffer/api-types';
import { Observable } from './observable.ts';

/** Warnings that withdrawn access may still work in another region or on another server, from any screen's write. */
export const siteWarnings = new Observable<readonly string[]>([]);

/** @param text the body of a successful write */
export function noteSiteWarnings(text: string): void {
  // Most responses are parsed only once, by their caller.
  if (!text.startsWith('{') || !text.includes('"details":[')) return;
  const { details = [] } = JSON.parse(text) as { readonly details?: readonly WarningDetail[] };
  const found = details.filter(({ type }) => type === 'access-may-remain');
  if (found.length > 0) siteWarnings.set(found.map(({ warning }) => warning));
}
