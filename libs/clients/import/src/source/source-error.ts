/**
 * `unreadable`: the file, or an entry in it, is damaged, or the server gives none. `wrong-keys`: the key shares do not
 * open it.
 */
export type SourceErrorCode = 'unreadable' | 'wrong-keys';

/** What is wrong with the server that data is taken from, for its operator. */
export class SourceError extends Error {
  override readonly name = 'SourceError';
  readonly code: SourceErrorCode;

  constructor(code: SourceErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}
