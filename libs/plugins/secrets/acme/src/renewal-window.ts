import { readJson } from '@coffer/http-client';
import { RequestError } from '@coffer/sdk';
import { objectIn, textIn, waitMsOf } from './authority.ts';
import type { Authority } from './authority.ts';
import type { Issued } from './records.ts';

/** How soon the authority is asked again (RFC 9773, section 4.3.2). */
export const ASK_MS = { least: 60_000, afterFailure: 3_600_000, usual: 6 * 3_600_000, most: 24 * 3_600_000 };

/**
 * When the authority would have a certificate renewed (RFC 9773).
 *
 * @returns undefined where it tells nobody
 * @throws RequestError
 */
export async function suggestionFor(authority: Authority, { renewalId }: Issued, nowMs: number) {
  if (renewalId === '' || !(await authority.directory()).renewalInfo) return undefined;
  const doing = 'requesting renewal information';
  const answer = await authority.get(
    doing,
    `${(await authority.urlOf('renewalInfo')).replace(/\/$/, '')}/${renewalId}`,
  );
  const { start, end } = objectIn(readJson(answer, doing).suggestedWindow);
  const window = [Date.parse(textIn(start)), Date.parse(textIn(end))] as const;
  if (!(window[0] < window[1]))
    throw new RequestError('outside-failed', `${doing}: expected a window that ends after its start`);
  const waitMs = Math.min(Math.max(waitMsOf(answer, nowMs) || ASK_MS.usual, ASK_MS.least), ASK_MS.most);
  return { window, waitMs };
}
