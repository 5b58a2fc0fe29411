/** A rotation in each namespace, and the endpoint that they share. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';

/** Rotations write to it, so it is not the secret that the other probes share. */
export const ROTATED = { name: 'rotated/mail', key: 'rotated-key' };
export const ROTATION = `sys/secrets/rotations/kv-v2/${ROTATED.name}`;

/** Each value is new, since a revoked one cannot be written again. */
export const newValues = () => ({ [ROTATED.key]: randomUUID() });

/** @returns {Promise<{settings: object, close: () => Promise<void>}>} with the settings of a rotation that uses it */
export async function startRotator() {
  const server = createServer((request, response) => {
    request.resume().once('end', () => response.end(JSON.stringify({ values: newValues() })));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    settings: {
      url: `http://127.0.0.1:${server.address().port}`,
      allowed_internal_addresses: '127.0.0.1/32',
      keys: ROTATED.key,
      period: '720h',
    },
    close: () => server[Symbol.asyncDispose](),
  };
}
