/* Reads return few credentials. These rules find those that people put into URLs, statements and free-form maps. */

export const HIDDEN = '[hidden]';

const SECRET_WORD =
  '(?:pass(?:word|wd|phrase)?|pwd|secret|token|credentials?|authorization|(?:api|private|secret|account|hmac)[_-]?key)';
const SECRET_FIELD = new RegExp(`(?:^|[_.-]|(?<=bind|user|client|access|auth|db))(?:${SECRET_WORD}|pin|jwt)$`, 'i');

/** Each pattern matches only the secret. `{{password}}` is a placeholder, and stays. */
const SECRET_PARTS: readonly RegExp[] = [
  // The password of a URL, or a user name that stands alone and so may be a token.
  /(?<=:\/\/[^\s"/:@]{0,256}:)(?!\{\{|\d+\/)(?:(?!:\/\/)[^\s"])+(?=@)/g,
  /(?<=:\/\/)(?!\{\{)[^\s"/:@]+(?=@)/g,
  // A setting in a connection string.
  new RegExp(`(?<=${SECRET_WORD}=)(?!['"]?\\{\\{)(?:'[^']*'|"[^"]*"|[^\\s&;"']+)`, 'gi'),
  // A literal password in SQL or LDIF.
  /(?<=(?:password|identified (?:with \w+ )?by)[ =]{1,8}N?')(?!\{\{)(?:[^']|'')+(?=')/gi,
  /(?<=^(?:userPassword|unicodePwd)::? )(?!\{\{).+/gim,
];

/** Names in a query are free, so each value may be a credential. */
const withoutQueryValues = (url: string): string =>
  url.replace(/(?<=\?).+/, (query) => query.replaceAll(/([^=&]*=)?[^&]+/g, `$1${HIDDEN}`));

/** Returns the text of a field with `HIDDEN` in place of each secret. */
export function withoutSecrets(text: string, field: string): string {
  if (text !== '' && (SECRET_FIELD.test(field) || /-----BEGIN [A-Z ]*PRIVATE KEY/.test(text))) return HIDDEN;
  const shown = SECRET_PARTS.reduce((rest, pattern) => rest.replaceAll(pattern, HIDDEN), text);
  // The query of a database's URL has settings that a review needs, such as `sslmode`.
  return field === 'connection_url' ? shown : shown.replaceAll(/:\/\/[^\s"]+/g, withoutQueryValues);
}
