import { badRequest, rejectInFipsMode } from '@coffer/sdk';
import type { RequestContext } from '@coffer/sdk';
import { comparing, hashing } from './password.work.ts';

/** bcrypt's work factor, as Vault's default. */
export const COST = 10;
/** About a second a login, for all users of the mount. Each more doubles that. */
const COST_MAX = 14;
/** bcrypt ignores what is longer; refusing it is better than accepting any password that begins alike. */
const PASSWORD_BYTES_MAX = 72;

/**
 * Hashed when no user is found, so that unknown names take as long as wrong passwords (CVE-2025-6011). A hash of
 * nothing that anybody knows.
 */
const NOBODY = '$2b$10$9DpDwrPqcWqTqpL3y9Df3uhh1s/WpDt.tNh8C.b/7iqgUPPTsZdKm';

const checkFipsMode = (): void => rejectInFipsMode('userpass (bcrypt)', 'use another auth method');

/** @throws RequestError for a password that bcrypt would cut, and as `RequestContext.offLoop` */
export async function passwordHash(password: string, context: RequestContext): Promise<string> {
  checkFipsMode();
  if (Buffer.byteLength(password) > PASSWORD_BYTES_MAX) {
    throw badRequest(`password is longer than ${String(PASSWORD_BYTES_MAX)} bytes, which bcrypt cannot hash`);
  }
  return context.offLoop(hashing, password, COST);
}

/**
 * The same time whether there is such a user or not, and whatever the user's own hash costs.
 *
 * @param cost what the dearest hash of the mount costs
 * @throws RequestError as `RequestContext.offLoop`
 */
export async function passwordMatches(
  password: string,
  hash: string | undefined,
  cost: number,
  context: RequestContext,
): Promise<boolean> {
  checkFipsMode();
  // bcrypt would compare no more than the beginning of a longer one: what comes after it need not be copied.
  const matches = await context.offLoop(comparing, password.slice(0, PASSWORD_BYTES_MAX), hash ?? NOBODY, cost);
  return matches && hash !== undefined && Buffer.byteLength(password) <= PASSWORD_BYTES_MAX;
}

const BCRYPT_HASH = /^\$2[abxy]\$(0[4-9]|[12]\d|3[01])\$[./A-Za-z0-9]{53}$/;

/** What a hash by bcrypt costs. Undefined for what is none. */
export function costOf(hash: string): number | undefined {
  const [, cost] = BCRYPT_HASH.exec(hash) ?? [];
  return cost === undefined ? undefined : Number(cost);
}

/**
 * A hash made elsewhere.
 *
 * @throws RequestError for one that is no bcrypt hash, or so costly that a few logins would keep all threads busy for
 * long
 */
export function checkPasswordHash(hash: string): string {
  checkFipsMode();
  const cost = costOf(hash);
  if (cost === undefined) throw badRequest("'password_hash' must be a bcrypt hash");
  if (cost > COST_MAX) throw badRequest(`'password_hash' must have a cost of at most ${String(COST_MAX)}`);
  return hash;
}
