import { createHash } from 'node:crypto';
import type { Random } from '@coffer/kernel';

const SALT_BYTES = 4;

/**
 * A password as brokers store it, so that none of them, and nobody on the way, sees it before its user does
 * (https://www.rabbitmq.com/docs/passwords#computing-password-hash).
 */
export function passwordHash(password: string, random: Random): string {
  const salt = random.bytes(SALT_BYTES);
  const digest = createHash('sha256').update(salt).update(password, 'utf8').digest();
  return Buffer.concat([salt, digest]).toString('base64');
}
