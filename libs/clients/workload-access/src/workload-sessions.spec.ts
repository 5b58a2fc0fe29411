import { fileURLToPath } from 'node:url';
import { AccountTokens } from './account-tokens.ts';
import { WorkloadSessions } from './workload-sessions.ts';

const NO_PEM = fileURLToPath(import.meta.url);

it.each([
  [{ address: 'https://vault:82OO' }, 'server address: expected http://host:port or https://host:port'],
  [{ namespace: 'team\n/' }, 'namespace: expected'],
  [{ clientCertFile: NO_PEM, clientKeyFile: NO_PEM }, 'TLS certificates and keys: expected PEM'],
])('says what is wrong with %j', async (own, expected) => {
  const server = { address: 'https://127.0.0.1:1', skipVerify: false, timeoutMs: 10_000, retriesMax: 0, ...own };
  const workload = { namespace: 'shop', serviceAccount: 'app' };
  const login = { workload, role: 'app', mountPath: 'kubernetes', audience: '', server };
  const sessions = new WorkloadSessions(new AccountTokens(undefined), 1);
  await expect(sessions.ask(login, { method: 'GET', path: 'secret/app' }, 'jwt')).rejects.toMatchObject({
    kind: 'mistake',
    message: expect.stringContaining(expected),
  });
});
