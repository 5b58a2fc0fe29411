import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { AwsEngine } from './aws.engine.ts';
import { NEW_ROLE, roles } from './role.ts';
import { NO_ROOT, root } from './root.ts';

const AWAY = 'http://127.0.0.1:1';
const ROOT = { access_key: 'AKIA', secret_key: 'hidden', iam_endpoint: AWAY, sts_endpoint: AWAY, max_retries: 0 };

let engine: OpenEngine;
beforeEach(async () => {
  engine = await openEngine(new AwsEngine());
  await engine.update('config/root', ROOT);
});
afterEach(() => engine.close());

it('asks the fallback endpoints of STS in order, each in its region, until one responds', async () => {
  const signatures: unknown[] = [];
  const sts = createServer((request, response) => {
    signatures.push(request.headers.authorization);
    response.end(
      '<GetCallerIdentityResponse><GetCallerIdentityResult><Arn>arn:me</Arn></GetCallerIdentityResult></GetCallerIdentityResponse>',
    );
  });
  await once(sts.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${String((sts.address() as AddressInfo).port)}`;
  try {
    await expect(engine.update('check')).rejects.toThrow('ECONNREFUSED');
    await engine.update('config/root', {
      sts_fallback_endpoints: [AWAY, url, url],
      sts_fallback_regions: 'a-1,b-1,c-1',
    });
    expect((await engine.update('check'))?.data).toEqual({ arn: 'arn:me' });
    expect(signatures).toEqual([expect.stringContaining('/b-1/sts/')]);
  } finally {
    sts.close();
    sts.closeAllConnections();
  }
});

it('keeps the secret key through other changes, and drops it with the access key', async () => {
  await engine.update('config/root', { region: 'eu-west-1' });
  expect((await engine.stored()).get('config/root')).toContain('hidden');
  await engine.update('config/root', { access_key: '' });
  expect((await engine.stored()).get('config/root')).not.toContain('hidden');
});

it('issues no federation token that no policy limits', async () => {
  const written = await engine.update('roles/open', { credential_type: 'federation_token' });
  expect(written?.warnings).toEqual([expect.stringContaining('must specify at least one of')]);
  await expect(engine.read('creds/open')).rejects.toThrow('must specify at least one of');
});

it('rejects a static role in another account', async () => {
  const sent = { username: 'a', rotation_period: 60, assume_role_arn: 'arn:aws:iam::1:role/a' };
  await expect(engine.update('static-roles/a', sent)).rejects.toThrow('"assume_role_arn" is not supported');
});

it('reads the records of earlier releases', async () => {
  await engine.mount.transact((view) => {
    root.put(view, NO_ROOT);
    const former = Object.entries(NEW_ROLE).filter(([name]) => name !== 'unsetFields');
    roles.put(view, 'old', { ...(Object.fromEntries(former) as typeof NEW_ROLE), credentialType: 'iam_user' });
  });
  expect((await engine.read('config/root'))?.data).toMatchObject({ sts_fallback_endpoints: [], identity_token_ttl: 0 });
  expect((await engine.read('roles/old'))?.data).toMatchObject({ policy_arns: [], iam_tags: {} });
});
