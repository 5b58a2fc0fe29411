/** A login that cannot be tried, or was given up. The command line puts "Error authenticating: " before the text. */
export class LoginError extends Error {
  override readonly name = 'LoginError';
}
