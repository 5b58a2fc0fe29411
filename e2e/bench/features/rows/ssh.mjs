/** The SSH engine. */
import assert from 'node:assert/strict';

/** SSH's encoding of a string: its length in four bytes, and then its bytes. */
const sshString = (bytes) => Buffer.concat([Buffer.of(0, 0, 0, bytes.length), bytes]);

async function sshMount(server) {
  await server.mount('ssh');
}

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  {
    name: 'ssh-sign',
    covers: 'secrets/ssh',
    async prepare(server, data) {
      await server.once(sshMount);
      await server.write('ssh/config/ca', { generate_signing_key: true, key_type: 'ed25519' });
      await server.write('ssh/roles/users', { key_type: 'ca', allow_user_certificates: true, allowed_users: '*' });
      const point = data.bytes('ssh', 32);
      const blob = Buffer.concat([Buffer.from('ssh-ed25519'), point].map(sshString));
      const body = { public_key: `ssh-ed25519 ${blob.toString('base64')}`, valid_principals: 'ann' };
      return async () => {
        const [type, certificate] = (await server.write('ssh/sign/users', body)).signed_key.split(' ');
        assert.equal(type, 'ssh-ed25519-cert-v01@openssh.com');
        assert.ok(Buffer.from(certificate, 'base64').includes(point));
      };
    },
  },
  {
    name: 'ssh-otp-verify',
    async prepare(server) {
      await server.once(sshMount);
      await server.write('ssh/roles/otp', { key_type: 'otp', default_user: 'ann', cidr_list: '127.0.0.0/8' });
      return async () => {
        const { key } = await server.write('ssh/creds/otp', { ip: '127.0.0.1' });
        assert.equal((await server.write('ssh/verify', { otp: key })).username, 'ann');
      };
    },
  },
];
