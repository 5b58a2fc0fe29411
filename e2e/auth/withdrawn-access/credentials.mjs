/**
 * All that a login can obtain. Each credential has a `kind`, and `works` tries it at its consumer.
 * `works` returns false only if the consumer rejects it, and throws for any other failure.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import pg from 'pg';
import WebSocket from 'ws';
import { until } from '../../harness/program.mjs';
import { CALLBACK } from './providers.mjs';

const PROVIDER = 'identity/oidc/provider/default';
const INVALID_PASSWORD = '28P01';
const ADMIN_SHUTDOWN = '57P01';

/** These end in the background. All other kinds end before the response to the withdrawal. */
export const ENDING_LATER = ['lease', 'subscription'];

function isAccepted({ status, body }, ...rejections) {
  assert.ok([200, ...rejections].includes(status), `${status} ${JSON.stringify(body)}`);
  return status === 200;
}

export const readsSecret = async (trial, token) => isAccepted(await trial.ask('GET', 'kv/app', { token }), 403);

const createToken = async (trial, path, body, parent) => (await trial.write(path, body, parent)).auth.client_token;

async function tokens(trial, { service, batch, child }) {
  const all = [
    ['token', 'service token', service],
    ['token', 'batch token', batch],
    ['token', 'child token', child],
    ['token', 'batch token of the child', await createToken(trial, 'auth/token/create', { type: 'batch' }, child)],
    ['orphan', 'orphan token', await createToken(trial, 'auth/token/create-orphan', {}, service)],
  ];
  return all.map(([kind, name, token]) => ({ kind, name, works: () => readsSecret(trial, token) }));
}

function renewal(trial, token) {
  const renew = () => trial.method.renew?.(trial, token) ?? trial.ask('POST', 'auth/token/renew-self', { token });
  return { kind: 'renewal', name: 'renewal', works: async () => isAccepted(await renew(), 400, 403) };
}

async function subscription(trial, token, opened) {
  const url = `${trial.node.url.replace('http', 'ws')}/v1/${trial.namespace}sys/events/subscribe/kv*?json=true`;
  // A standby that cannot serve a subscription redirects it to the active node.
  const socket = new WebSocket(url, { headers: { 'X-Vault-Token': token }, followRedirects: true });
  opened.defer(() => socket.terminate());
  await once(socket, 'open');
  let received = '';
  socket.on('message', (event) => (received += event));
  let writes = 0;
  async function works() {
    const path = `kv/${trial.id}/${writes++}`;
    await trial.write(path, { key: 'value' });
    const hasArrived = () => received.includes(`${path}"`);
    await until(() => hasArrived() || socket.readyState === WebSocket.CLOSED);
    return hasArrived();
  }
  return { kind: 'subscription', name: 'event subscription', works };
}

async function databaseAccess(trial, holder, token, opened) {
  const { username: user, password } = (await trial.must('GET', 'database/creds/app', { token })).data;
  const login = { host: '127.0.0.1', port: trial.site.postgresql.port, database: 'postgres', user, password };
  async function logsIn() {
    const client = new pg.Client(login);
    // The revocation may terminate this session too, before it is closed.
    client.on('error', () => undefined);
    try {
      await client.connect();
      return true;
    } catch (error) {
      if (error.code !== INVALID_PASSWORD) throw error;
      return false;
    } finally {
      await client.end();
    }
  }

  const session = new pg.Client(login);
  let isTerminated = false;
  session.on('error', ({ code }) => (isTerminated ||= code === ADMIN_SHUTDOWN));
  await session.connect();
  opened.defer(() => session.end());
  async function answers() {
    try {
      await session.query('SELECT 1');
      return true;
    } catch (error) {
      isTerminated ||= error.code === ADMIN_SHUTDOWN;
      if (!isTerminated) throw error;
      return false;
    }
  }
  return [
    { kind: 'lease', name: `database login of the ${holder}`, works: logsIn },
    { kind: 'lease', name: `database session of the ${holder}`, works: answers },
  ];
}

async function oidcGrants(trial, holder, token) {
  const client = trial.site.oidcClients[trial.namespace];
  const request = { client_id: client.client_id, redirect_uri: CALLBACK, response_type: 'code', scope: 'openid' };
  const authorize = async () => (await trial.write(`${PROVIDER}/authorize`, request, token)).code;
  const exchange = (code) => {
    const body = { ...client, code, grant_type: 'authorization_code', redirect_uri: CALLBACK };
    return trial.ask('POST', `${PROVIDER}/token`, { body, token: '' });
  };
  const { body } = await exchange(await authorize());
  assert.ok(body.access_token, JSON.stringify(body));
  const headers = { Authorization: `Bearer ${body.access_token}` };
  const userInfo = () => trial.ask('GET', `${PROVIDER}/userinfo`, { headers, token: '' });
  const code = await authorize();
  return [
    {
      kind: 'token',
      name: `OIDC access token of the ${holder}`,
      works: async () => isAccepted(await userInfo(), 401, 403),
    },
    {
      kind: 'token',
      name: `OIDC code of the ${holder}`,
      isSingleUse: true,
      works: async () => isAccepted(await exchange(code), 400),
    },
  ];
}

/** Logs in twice, and obtains every credential. @param {AsyncDisposableStack} opened gets the connections */
export async function obtainCredentials(trial, opened) {
  const { client_token: batch } = await trial.logIn('batch');
  const { client_token: service, entity_id: entityId, renewable } = await trial.logIn('service');
  assert.equal(renewable, trial.method.isRenewable ?? true);
  const child = await createToken(trial, 'auth/token/create', {}, service);
  const credentials = [
    ...(await tokens(trial, { service, batch, child })),
    ...(renewable ? [renewal(trial, service)] : []),
    await subscription(trial, service, opened),
    ...(await databaseAccess(trial, 'service token', service, opened)),
    ...(await databaseAccess(trial, 'batch token', batch, opened)),
    ...(await oidcGrants(trial, 'service token', service)),
    ...(await oidcGrants(trial, 'child token', child)),
  ];
  return { entityId, credentials };
}
