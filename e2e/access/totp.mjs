/** The caller's authenticator (RFC 6238). */
import { createHmac } from 'node:crypto';

const BASE32 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567';

function passcodeOf(secret) {
  const bits = [...secret].map((letter) => BASE32.indexOf(letter).toString(2).padStart(5, '0')).join('');
  const key = Buffer.from(bits.match(/.{8}/g).map((byte) => parseInt(byte, 2)));
  const step = Buffer.alloc(8);
  step.writeUInt32BE(Math.floor(Date.now() / 30_000), 4);
  const digest = createHmac('sha1', key).update(step).digest();
  return String((digest.readUInt32BE(digest[19] & 15) & 0x7fffffff) % 1e6).padStart(6, '0');
}

/** Gives the caller a new secret. @param {import('./plan.mjs').Scenario} scenario @returns {Promise<string>} for `X-Vault-MFA` */
export async function enroll({ root, home, caller }, method) {
  const path = `${home}sys/mfa/method/totp/${method}`;
  await root.write(`${path}/admin-destroy`, { entity_id: caller.entity });
  const { data } = await root.write(`${path}/admin-generate`, { entity_id: caller.entity });
  return `${method}:${passcodeOf(new URL(data.url).searchParams.get('secret'))}`;
}
