/** A token that nobody should trust. The message may be shown to whoever sent it. */
export class InvalidJwt extends Error {
  override readonly name = 'InvalidJwt';
}
