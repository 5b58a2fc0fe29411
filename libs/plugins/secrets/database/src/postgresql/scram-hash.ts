import { createHash, createHmac, pbkdf2 } from 'node:crypto';
import { promisify } from 'node:util';
import { composed } from '@coffer/kernel';
import type { Random } from '@coffer/kernel';

const derive = promisify(pbkdf2);
const SALT_BYTES = 16;
const KEY_BYTES = 32;
/** PostgreSQL's own default. */
const ITERATIONS = 4096;

/**
 * A password as PostgreSQL stores it, so that the server never sees it: `SCRAM-SHA-256$4096:SALT$STORED_KEY:SERVER_KEY`
 * (RFC 5802, section 3; https://www.postgresql.org/docs/current/catalog-pg-authid.html).
 */
export async function scramHash(password: string, random: Random): Promise<string> {
  const salt = random.bytes(SALT_BYTES);
  const salted = await derive(composed(password, 'NFKC') ?? password, salt, ITERATIONS, KEY_BYTES, 'sha256');
  const hmac = (text: string): Buffer => createHmac('sha256', salted).update(text).digest();
  const storedKey = createHash('sha256').update(hmac('Client Key')).digest('base64');
  const serverKey = hmac('Server Key').toString('base64');
  return `SCRAM-SHA-256$${String(ITERATIONS)}:${Buffer.from(salt).toString('base64')}$${storedKey}:${serverKey}`;
}
