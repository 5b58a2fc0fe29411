/** Shorter ones would make holes into any text. */
const SECRET_LENGTH_MIN = 4;

/** A server may say any number of characters; what matters comes first. */
const TEXT_MAX = 2000;

/** What a server says of a failure. An error of syntax quotes the statement, so secrets are taken out. */
export function withoutSecrets(text: string, secrets: readonly string[]): string {
  return secrets
    .filter((secret) => secret.length >= SECRET_LENGTH_MIN)
    .reduce((shown, secret) => shown.replaceAll(secret, () => '[password]'), text)
    .slice(0, TEXT_MAX);
}
