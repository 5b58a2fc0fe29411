/** Why a file cannot be imported. The message names a line or a key, and never quotes a value. */
export class ImportError extends Error {
  override readonly name = 'ImportError';
}
