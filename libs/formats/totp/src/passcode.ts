import { createHmac } from 'node:crypto';
import { equalInConstantTime } from '@coffer/kernel';
import { rejectInFipsMode } from '@coffer/sdk';

/** Hashes by their names in `otpauth` URLs. */
export const ALGORITHMS = ['SHA1', 'SHA256', 'SHA512'] as const;
export type Algorithm = (typeof ALGORITHMS)[number];

/** How the codes of a key are made: authenticator and server must agree. */
export interface PasscodeSettings {
  /** How long a code is shown. Codes are numbered by such steps since 1970. */
  readonly periodSeconds: number;
  readonly digits: number;
  readonly algorithm: Algorithm;
}

/** The step of a time (RFC 6238, section 4.2), which is in milliseconds since 1970. */
export function stepAt(nowMs: number, { periodSeconds }: Pick<PasscodeSettings, 'periodSeconds'>): number {
  return Math.floor(nowMs / 1000 / periodSeconds);
}

/** @throws RequestError in FIPS mode, for a key that is too short for HMAC */
export function checkFipsKeySize(bytes: number): void {
  if (bytes * 8 < 112) rejectInFipsMode('a TOTP key below 112 bits', 'use a key or key_size of at least 14 bytes');
}

/** The code of a step: HOTP with the step as its counter (RFC 4226, section 5.3). */
export function passcodeAt(
  step: number,
  key: Uint8Array,
  { digits, algorithm }: Omit<PasscodeSettings, 'periodSeconds'>,
): string {
  checkFipsKeySize(key.length);
  const counter = Buffer.alloc(8);
  counter.writeBigUInt64BE(BigInt(step));
  const mac = createHmac(algorithm, key).update(counter).digest();
  const offset = (mac.at(-1) ?? 0) & 0xf;
  const number = mac.readUInt32BE(offset) & 0x7fff_ffff;
  return String(number % 10 ** digits).padStart(digits, '0');
}

/**
 * The step that a code belongs to. The caller accepts each step once, and none before the last one that it accepted: so
 * a code is good once, however it is spelled.
 *
 * @param code as it was sent. Other characters than the very digits make it wrong
 * @param skewSteps steps before and after the present one whose codes are good, too, since clocks differ
 * @returns undefined for a wrong code
 */
export function stepOf(
  code: string,
  key: Uint8Array,
  settings: PasscodeSettings,
  nowMs: number,
  skewSteps: number,
): number | undefined {
  const now = stepAt(nowMs, settings);
  let found: number | undefined;
  // All are looked at, whichever is right: the time tells nothing.
  for (let step = Math.max(0, now - skewSteps); step <= now + skewSteps; step++)
    if (equalInConstantTime(passcodeAt(step, key, settings), code)) found = step;
  return found;
}
