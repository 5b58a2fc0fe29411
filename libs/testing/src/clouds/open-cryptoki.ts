import { execFileSync } from 'node:child_process';

const DEFAULT_SO_PIN = '87654321';

/** The software token of Debian's `opencryptoki`. It locks after three wrong PINs, and has no AES-GCM or ECDSA. */
export class OpenCryptoki {
  readonly library = 'libopencryptoki.so.0';
  readonly label = 'coffer';
  readonly pin = 'canary-1';

  /** Erases the token. @throws Error unless it is the test's own */
  constructor() {
    if (!process.env.COFFER_TEST_OPENCRYPTOKI) throw new Error('run this with e2e/harness/with-opencryptoki.mjs');
    this.#run('--init-token', '--label', this.label, '--so-pin', DEFAULT_SO_PIN);
    this.resetPin();
  }

  /** As the security officer, which also clears the count of failed logins. */
  resetPin(pin: string = this.pin): void {
    this.#run('--init-pin', '--login', '--so-pin', DEFAULT_SO_PIN, '--new-pin', pin);
    // Only a login clears CKF_USER_PIN_FINAL_TRY.
    this.#run('--login', '--pin', pin, '--list-objects');
  }

  /** Runs `pkcs11-tool` as the user. @returns its output */
  tool(...args: readonly string[]): string {
    return this.#run('--login', '--pin', this.pin, ...args);
  }

  /** The token's flags about failed logins, in OpenSC's words. */
  pinFlags(): readonly string[] {
    return this.#run('--list-slots').match(/user PIN count low|final user PIN try|user PIN locked/g) ?? [];
  }

  #run(...args: readonly string[]): string {
    return execFileSync('pkcs11-tool', ['--module', this.library, ...args], { encoding: 'utf8', stdio: 'pipe' });
  }
}
