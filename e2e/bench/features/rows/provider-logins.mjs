/** Logins that involve a provider. The test of withdrawn access says how to set up each method and to log in. */
import { ANONYMOUS } from '../server.mjs';
import { LOGIN_POLICY, NOT_IN_VAULT, assertLoggedIn } from './fixtures.mjs';
import { reachableProviders } from './providers.mjs';

/** Enables a method, and grants `LOGIN_POLICY`. @returns {Promise<{method: object, trial: object}>} */
async function enableMethod(server, type) {
  const providers = await server.once(reachableProviders);
  const { METHODS } = await import('../../../auth/withdrawn-access/methods.mjs');
  const method = METHODS[type];
  const { name = 'app', folder, config, configPath = 'config', record, policiesField = 'token_policies' } = method;
  const mount = `auth/${type}`;
  // These are the members of that test's `Trial` that the methods use.
  const trial = {
    providers,
    mount,
    spelling: () => name,
    grantPath: () => `${mount}/${folder}/${name}`,
    write: (path, body = {}) => server.json('POST', path, body),
    send: (path, body = {}) => server.json('POST', `${mount}/${path}`, body, ANONYMOUS),
    must: (verb, path) => server.json(verb, path, undefined, ANONYMOUS),
  };
  await server.enableAuth(type);
  await server.write(`${mount}/${configPath}`, await config(trial));
  await server.write(trial.grantPath(), { ...record?.(trial), [policiesField]: LOGIN_POLICY });
  await method.prepare?.(trial);
  return { method, trial };
}

/** The client makes its credential once, so that its signatures do not count. */
const withReusedCredential = (type, more) => ({
  name: `login-${type}`,
  covers: `auth/${type}`,
  ...more,
  async prepare(server) {
    const { method, trial } = await enableMethod(server, type);
    const { path, body } = await method.logIn({ ...trial, send: (path, body) => ({ path, body }) });
    return async () => assertLoggedIn((await trial.send(path, body)).auth);
  },
});

const withNewCredentials = (type, more) => ({
  name: `login-${type}`,
  covers: `auth/${type}`,
  ...more,
  async prepare(server) {
    const { method, trial } = await enableMethod(server, type);
    return async () => assertLoggedIn((await method.logIn(trial)).auth);
  },
});

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  ...['aws', 'azure', 'gcp', 'github', 'kubernetes', 'okta', 'radius'].map((type) => withReusedCredential(type)),
  withReusedCredential('spiffe', { cofferOnly: NOT_IN_VAULT }),
  {
    name: 'login-kerberos',
    covers: 'auth/kerberos',
    async prepare(server) {
      const { method } = await enableMethod(server, 'kerberos');
      await server.write('sys/auth/kerberos/tune', { passthrough_request_headers: 'Authorization' });
      // Vault takes the ticket only from the header.
      const send = (path, headers) => server.login(`kerberos/${path}`, {}, { headers });
      return async () => assertLoggedIn(await method.logIn({ send }));
    },
  },
  withNewCredentials('oidc'),
  // A passkey's signature counter must arrive in order.
  withNewCredentials('passkey', { clients: 1, cofferOnly: NOT_IN_VAULT }),
];
