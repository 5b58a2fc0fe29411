/** A service's message as one bounded line. It is empty if the message contains a secret, also as JSON escapes it. */
export function quotable(message: string, secrets: readonly (string | undefined)[], lengthMax: number): string {
  const forms = secrets.flatMap((secret) => (secret ? [secret, JSON.stringify(secret).slice(1, -1)] : []));
  return forms.some((form) => message.includes(form)) ? '' : message.replaceAll(/\s+/g, ' ').slice(0, lengthMax);
}
