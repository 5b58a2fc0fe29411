/** An authenticator of a person: Debian's `oathtool`. */
import { execFileSync } from 'node:child_process';

/** The code of a key that was given as a URL. @param {number} seconds how far the authenticator's clock is wrong */
export function codeOf(url, seconds = 0) {
  const parameters = new URL(url).searchParams;
  const args = ['--base32', `--totp=${parameters.get('algorithm')}`, `--digits=${parameters.get('digits')}`];
  args.push(`--time-step-size=${parameters.get('period')}s`, `--now=@${Math.floor(Date.now() / 1000) + seconds}`);
  return execFileSync('oathtool', [...args, parameters.get('secret')])
    .toString()
    .trim();
}
