/** Logins with a TLS client certificate. */
import { LOGIN_POLICY, assertLoggedIn, mountAuthority } from './fixtures.mjs';

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  {
    name: 'login-cert',
    covers: 'auth/cert',
    async prepare(server) {
      const root = await mountAuthority(server, 'pki-clients');
      const client = await server.write('pki-clients/issue/ec', { common_name: 'client.example.com' });
      await server.enableAuth('cert');
      await server.write('auth/cert/certs/clients', { certificate: root, token_policies: [LOGIN_POLICY] });
      const agent = server.agent({ cert: client.certificate, key: client.private_key });
      return async () => assertLoggedIn(await server.login('cert/login', {}, { agent }));
    },
  },
];
