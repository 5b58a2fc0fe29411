/** Lines of a key log begin with one of these; then come the client's random value and the secret, in hexadecimal. */
export type KeyLabel = 'CLIENT_RANDOM' | 'CLIENT_HANDSHAKE_TRAFFIC_SECRET' | 'SERVER_HANDSHAKE_TRAFFIC_SECRET';

export const RANDOM_BYTES = 32;

/** @returns what a line holds behind the label, or undefined where it has another one */
function valuesOf(line: Buffer, label: KeyLabel): Buffer | undefined {
  const begin = `${label} `;
  return line.toString('latin1', 0, begin.length) === begin ? line.subarray(begin.length) : undefined;
}

/** The random value of the client's hello, in hexadecimal. */
export const randomIn = (line: Buffer, label: KeyLabel): string | undefined =>
  valuesOf(line, label)?.toString('latin1', 0, 2 * RANDOM_BYTES);

/** Other lines have secrets that outlast the handshake: they never become texts, which stay in memory. */
export function secretIn(line: Buffer, label: KeyLabel): Buffer | undefined {
  const values = valuesOf(line, label);
  return values && Buffer.from(values.toString('latin1', 2 * RANDOM_BYTES + 1).trimEnd(), 'hex');
}
