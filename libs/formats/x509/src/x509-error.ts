/** A certificate, list or answer that is malformed. The text says what, and may be shown to clients. */
export class X509Error extends Error {
  override readonly name = 'X509Error';
}
