/** The servers that the secrets engines create credentials in. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { IAMClient } from '@aws-sdk/client-iam';
import {
  runConsul,
  runKubernetes,
  runMoto,
  runPostgresqlWithPasswords,
  runSlapd,
} from '../../../libs/testing/dist/databases/index.js';

export const BASE = 'dc=example,dc=com';
export const CONSUL_TOKEN = '9a1b2c3d-0000-4000-8000-000000000001';
export const AWS_KEY = { accessKeyId: 'AKIAIOSFODNN7EXAMPLE', secretAccessKey: 'secret' };

const DIRECTORY = [
  `dn: ${BASE}\nobjectClass: dcObject\nobjectClass: organization\ndc: example\no: Example\n`,
  ...['printer', 'support', 'night'].map(
    (cn) => `dn: cn=${cn},${BASE}\nobjectClass: person\ncn: ${cn}\nsn: ${cn}\nuserPassword: initial\n`,
  ),
].join('\n');

export const RABBITMQ_ADMIN = { username: 'steward', password: 'steward-pw' };

/** The part of RabbitMQ's management API that creates and deletes users. A real broker takes too long to start. */
async function runRabbitmqApi() {
  const users = new Set();
  const credentials = `Basic ${btoa(`${RABBITMQ_ADMIN.username}:${RABBITMQ_ADMIN.password}`)}`;
  const server = createServer(({ method, url, headers }, response) => {
    const [, user] = /^\/api\/users\/([^/]+)$/.exec(url) ?? [];
    if (headers.authorization !== credentials) return response.writeHead(401).end();
    if (user && method === 'PUT') users.add(user);
    if (user && method === 'DELETE') users.delete(user);
    return method === 'GET' ? response.end('[]') : response.writeHead(204).end();
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    url: `http://127.0.0.1:${server.address().port}`,
    users,
    remove: () => server.close().closeAllConnections(),
  };
}

/** @param {(stop: () => unknown) => void} onStop gets the way to stop each server */
export async function startServices(onStop) {
  const started = async (starting) => {
    const service = await starting;
    onStop(() => (service.remove ? service : service.program).remove());
    return service;
  };
  const acl = { enabled: true, default_policy: 'deny', tokens: { master: CONSUL_TOKEN } };
  // One at a time: each has its own time to start in, and on a busy machine they would use up each other's.
  const kubernetes = await started(runKubernetes());
  const moto = await started(runMoto());
  // As Vault's storage, it gets the large secrets.
  const limits = { kv_max_value_size: 4_000_000 };
  const consul = await started(runConsul({ settings: { acl, limits } }));
  const slapd = await started(runSlapd({ ldif: DIRECTORY }));
  const postgresql = await started(runPostgresqlWithPasswords());
  const rabbitmq = await started(runRabbitmqApi());
  const iam = new IAMClient({ endpoint: moto.url, region: 'us-east-1', credentials: AWS_KEY });
  onStop(() => iam.destroy());
  return { moto, iam, consul, slapd, postgresql, kubernetes, rabbitmq };
}
