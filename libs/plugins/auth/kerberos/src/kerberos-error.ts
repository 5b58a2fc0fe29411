/** A message of Kerberos that is refused. The text says why, and may be shown to whoever sent it. */
export class KerberosError extends Error {
  override readonly name = 'KerberosError';
}
