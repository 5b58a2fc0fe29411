import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { AwsEngine } from './aws.engine.ts';

const OWN_USER = "the mount's own user";
const UNKNOWN_USER = 'AWS did not name the user';
const ROLE = { username: 'Robot', rotation_period: '24h', access_key: 'served', secret_key: 'secret' };

/** The error codes of the next responses of STS. */
let failures: string[];
let isDown: boolean;
let calls: number;
let engine: OpenEngine;

/** An STS for which the ID of each key is the name of its user. */
const sts = createServer((request, response) => {
  calls++;
  request.resume();
  const code = isDown ? 'ServiceUnavailable' : failures.shift();
  const user = /Credential=([^/]+)/.exec(request.headers.authorization ?? '')?.[1] ?? '';
  const result = `<GetCallerIdentityResult><Arn>arn:aws:iam::1:user/team/${user}</Arn></GetCallerIdentityResult>`;
  if (!code) response.end(`<GetCallerIdentityResponse>${result}</GetCallerIdentityResponse>`);
  else response.writeHead(isDown ? 503 : 403).end(`<ErrorResponse><Error><Code>${code}</Code></Error></ErrorResponse>`);
});

function configure(accessKey: string): Promise<unknown> {
  const url = `http://127.0.0.1:${String((sts.address() as AddressInfo).port)}`;
  const key = { access_key: accessKey, secret_key: accessKey && 'secret' };
  return engine.update('config/root', { ...key, region: 'us-east-1', sts_endpoint: url, iam_endpoint: url });
}
const importRole = (): Promise<unknown> => engine.update('import/static-roles/robot', ROLE);
const servedKey = async (node = engine): Promise<unknown> => (await node.read('static-creds/robot'))?.data?.access_key;

beforeAll(() => once(sts.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => {
  sts.close();
  sts.closeAllConnections();
});
beforeEach(async () => {
  failures = [];
  isDown = false;
  calls = 0;
  engine = await openEngine(new AwsEngine());
  Object.assign(process.env, { AWS_CONFIG_FILE: '/nowhere', AWS_SHARED_CREDENTIALS_FILE: '/nowhere', AWS_PROFILE: '' });
  Object.assign(process.env, { AWS_ACCESS_KEY_ID: '', AWS_SECRET_ACCESS_KEY: '', AWS_SESSION_TOKEN: '' });
});
afterEach(() => engine.close());

describe("a static role, while the user of the mount's key is unknown", () => {
  it.each(['robot', 'steward'])('serves nothing until STS names that user: %s', async (user) => {
    await configure(user);
    await importRole();
    isDown = true;
    await expect(servedKey()).rejects.toThrow(UNKNOWN_USER);
    isDown = false;
    await engine.clock.advance(10_000);
    if (user === 'robot') await expect(servedKey()).rejects.toThrow(OWN_USER);
    else expect(await servedKey()).toBe('served');
  });

  it('keeps config/root from taking that key, and goes on serving', async () => {
    await configure('steward');
    await importRole();
    await servedKey();
    isDown = true;
    await expect(configure('robot')).rejects.toThrow(UNKNOWN_USER);
    expect((await engine.read('config/root'))?.data).toMatchObject({ access_key: 'steward' });
    expect(await servedKey()).toBe('served');
  });

  it('lets config/root wait for a key that AWS has just created', async () => {
    await configure('steward');
    await importRole();
    failures = ['InvalidClientTokenId'];
    const written = configure('successor');
    while (!engine.clock.hasTimerWithin(1000)) await new Promise(setImmediate);
    await engine.clock.advance(1000);
    await written;
    expect(await servedKey()).toBe('served');
  });
});

it.each([
  ['a write of config/root', () => configure('successor')],
  ['the periodic work', () => engine.round()],
])('needs no STS on any node once %s has stored the user', async (_, store) => {
  await configure('steward');
  await importRole();
  await store();
  isDown = true;
  expect(await servedKey(await engine.standby())).toBe('served');
  expect(calls).toBe(1);
});

describe("with the server's credentials", () => {
  beforeEach(async () => {
    await configure('');
    await importRole();
  });

  it("serves no key of the server's user, until the mount gets a key of its own", async () => {
    Object.assign(process.env, { AWS_ACCESS_KEY_ID: 'robot', AWS_SECRET_ACCESS_KEY: 'secret' });
    await expect(servedKey()).rejects.toThrow(OWN_USER);
    await configure('steward');
    expect(await servedKey()).toBe('served');
  });

  it.each([
    ['a session', { AWS_ACCESS_KEY_ID: 'session', AWS_SECRET_ACCESS_KEY: 'secret', AWS_SESSION_TOKEN: 'token' }],
    ['missing', {}],
  ])('needs no STS if they are %s', async (_, variables) => {
    Object.assign(process.env, variables);
    expect(await servedKey()).toBe('served');
    expect(calls).toBe(0);
  });
});
