/** The TOTP engine. */
import assert from 'node:assert/strict';

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  {
    name: 'totp-code',
    covers: 'secrets/totp',
    async prepare(server) {
      await server.mount('totp');
      await server.write('totp/keys/ann', { generate: true, issuer: 'Example', account_name: 'ann' });
      const generate = async () => (await server.read('totp/code/ann')).code;
      assert.equal((await server.write('totp/code/ann', { code: await generate() })).valid, true);
      return async () => assert.match(await generate(), /^\d{6}$/);
    },
  },
];
