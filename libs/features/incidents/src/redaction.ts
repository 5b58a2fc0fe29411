import type { Investigation } from './investigation.ts';

export const REDACTED = '[redacted]';
const TOKEN = /hv[sbr]\.[\w.-]{20,}|(?<![A-Za-z\d])[sbr]\.[A-Za-z\d]{24}[\w.-]*/g;
/** Older clients put the token or accessor at the end of these paths. */
const TOKEN_PARAMETER = /(?<=auth\/token\/(?:accessors|(?:lookup|renew|revoke)(?:-accessor|-orphan)?)\/).+/g;
/** The end of a lease ID looks the same. */
const ACCESSOR_LIKE = /[A-Za-z\d]{24}(?:\.[A-Za-z\d]{6})?(?![A-Za-z\d])/g;
/** A shorter subject, such as the token `root`, is part of ordinary words: it is redacted as a whole segment only. */
const DISTINCT_LENGTH_MIN = 8;

export const withoutTokens = (text: string): string =>
  text.replaceAll(TOKEN_PARAMETER, REDACTED).replaceAll(TOKEN, REDACTED);

/** A client may put a token or accessor into a path, which the log has in plaintext. */
export function redacted(text: string, { subject, family }: Investigation): string {
  const leaked = subject.type === 'entity' ? undefined : subject.value.reveal();
  const withoutSubject =
    leaked !== undefined && leaked.length >= DISTINCT_LENGTH_MIN
      ? text.replaceAll(leaked, REDACTED)
      : text.replaceAll(/[^/]+/g, (segment) => (segment === leaked ? REDACTED : segment));
  return withoutTokens(withoutSubject).replaceAll(ACCESSOR_LIKE, (word) => (family.isKnownKey(word) ? REDACTED : word));
}
