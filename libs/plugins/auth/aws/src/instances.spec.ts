import { X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CreateTagsCommand, StopInstancesCommand } from '@aws-sdk/client-ec2';
import { AddRoleToInstanceProfileCommand, CreateInstanceProfileCommand } from '@aws-sdk/client-iam';
import type { OpenEngine } from '@coffer/testing';
import { dearCertificate } from '@coffer/testing/certificates';
import { AwsWorld, SigningRegion, openssl } from './aws-world.fixture.ts';
import { signedContent } from './signed-message.ts';
import { tidiedInstances, tidy } from './tidy.ts';

const IMAGE = 'ami-12c6146b';

describe('logins of instances', () => {
  const region = new SigningRegion();
  let world: AwsWorld;
  let instanceId: string;

  beforeAll(async () => {
    world = await AwsWorld.open();
    instanceId = await world.instance();
  });
  afterAll(() => world.close());

  const mountWith = async (role: object): Promise<OpenEngine> => {
    const engine = await world.mount();
    await engine.update('config/certificate/here', { aws_public_cert: region.certPem, type: 'identity' });
    await engine.update('role/web', { auth_type: 'ec2', bound_ami_id: IMAGE, token_policies: 'web,db', ...role });
    return engine;
  };
  const login = (engine: OpenEngine, more: object = {}, document = region.document(instanceId)) =>
    engine.update('login', { role: 'web', ...document, ...more });

  it('are not signed by a key that takes long to compute with', async () => {
    const sent = { aws_public_cert: dearCertificate(), type: 'identity' };
    const update = (await world.mount()).update('config/certificate/dear', sent);
    await expect(update).rejects.toThrow('aws_public_cert: the public key is too expensive');
  });

  it('are checked by two hundred certificates at most', async () => {
    const engine = await world.mount();
    const write = (name: number) =>
      engine.update(`config/certificate/c${String(name)}`, { aws_public_cert: region.certPem });
    for (let name = 0; name < 200; name++) await write(name);
    await expect(write(200)).rejects.toThrow('cert_name: expected at most 200 certificates');
    await write(0);
  });

  it('need the nonce of the first one from then on', async () => {
    const engine = await mountWith({});
    const first = await login(engine);
    const nonce = first?.login?.metadata.nonce;
    expect(first?.login).toMatchObject({ policies: ['web', 'db'], metadata: { role: 'web', role_tag_max_ttl: '0s' } });
    await expect(login(engine)).rejects.toThrow('client nonce mismatch');
    await expect(login(engine, { nonce: 'other' })).rejects.toThrow('client nonce mismatch');
    const again = await login(engine, { nonce });
    expect(again?.login?.metadata).not.toHaveProperty('nonce');
    const old = region.document(instanceId, { pendingTime: '2025-01-01T00:00:00Z' });
    await expect(login(engine, { nonce }, old)).rejects.toThrow('older than the one used');
    expect(await engine.list('identity-accesslist')).toEqual([instanceId]);
    expect((await engine.read(`identity-whitelist/${instanceId}`))?.data?.client_nonce).toBe(nonce);
    await engine.delete(`identity-accesslist/${instanceId}`);
    expect((await login(engine))?.login).toBeDefined();
  });

  it('give one token only where the role or the instance wants it so', async () => {
    const engine = await mountWith({});
    expect((await login(engine, { nonce: '' }))?.login?.metadata).not.toHaveProperty('nonce');
    await expect(login(engine, { nonce: '' })).rejects.toThrow('reauthentication is disabled');
    const strict = await mountWith({ disallow_reauthentication: true });
    await login(strict, { nonce: 'mine' });
    await expect(login(strict, { nonce: 'mine' })).rejects.toThrow('reauthentication is disabled');
  });

  it('begin anew after a migration, if the role allows it', async () => {
    const engine = await mountWith({ allow_instance_migration: true });
    await login(engine);
    await expect(login(engine)).rejects.toThrow('nonce mismatch');
    const moved = region.document(instanceId, { pendingTime: '2026-02-01T00:00:00Z' });
    const nonce = (await login(engine, {}, moved))?.login?.metadata.nonce;
    expect((await login(engine, { nonce }, moved))?.login).toBeDefined();
  });

  it('get no more than the tag of the instance says', async () => {
    const engine = await mountWith({ role_tag: 'limits', token_max_ttl: '2h' });
    await expect(login(engine)).rejects.toThrow('missing tag with key "limits"');
    const { data } = (await engine.update('role/web/tag', { policies: 'db', max_ttl: '1h' })) ?? {};
    const tag = async (Value: string): Promise<unknown> =>
      world.ec2.send(new CreateTagsCommand({ Resources: [instanceId], Tags: [{ Key: 'limits', Value }] }));
    const value = String(data?.tag_value);
    await tag(value.replace('p=db', 'p=web'));
    await expect(login(engine)).rejects.toThrow('signature verification failed');
    await tag(value);
    const answer = await login(engine, { nonce: 'mine' });
    expect(answer?.login).toMatchObject({ policies: ['db'], parameters: { maxTtlSeconds: 3600 } });
    expect((await engine.renewLogin(answer))?.parameters.maxTtlSeconds).toBe(3600);
    expect(await engine.renewLogin(answer, { isWaiting: true })).toBeDefined();
    await engine.update('role/web', { bound_region: 'eu-west-1' });
    await expect(engine.renewLogin(answer, { isWaiting: true })).rejects.toThrow('log in again');
    await expect(engine.renewLogin(answer)).rejects.toThrow('region "us-east-1"');
    await engine.update('role/web', { bound_region: '' });
    expect((await engine.renewLogin(answer))?.policies).toEqual(['db']);
    await engine.update(`roletag-denylist/${Buffer.from(value).toString('base64')}`);
    expect(await engine.list('roletag-denylist')).toEqual([value]);
    await expect(login(engine, { nonce: 'mine' })).rejects.toThrow('role tag is deny listed');
    await expect(engine.renewLogin(answer)).rejects.toThrow('role tag is deny listed');
    await engine.delete(`roletag-denylist/${value}`);
    expect((await login(engine, { nonce: 'mine' }))?.login).toBeDefined();
    await engine.update('role/web', { token_policies: 'web' });
    await expect(login(engine, { nonce: 'mine' })).rejects.toThrow('must be subset');
    expect((await engine.renewLogin(answer))?.policies).toEqual([]);
  });

  it('need a document that AWS has signed, and an instance that runs and fits', async () => {
    const engine = await mountWith({});
    const { identity } = region.document('i-0123456789abcdef0');
    const { signature } = region.document(instanceId);
    await expect(login(engine, { identity, signature })).rejects.toThrow('failed to verify the instance identity');
    // Empty values in ASN.1: 46,000 bytes of them are parsed for seconds.
    const pkcs7 = Buffer.alloc(46_000, Buffer.from([5, 0])).toString('base64');
    await expect(engine.update('login', { pkcs7 })).rejects.toThrow('pkcs7: expected at most 8192 characters');
    await expect(login(engine, {}, region.document('i-0123456789abcdef0'))).rejects.toThrow(
      'failed to verify instance',
    );
    await expect(login(engine, {}, region.document(instanceId, { accountId: '222222222222' }))).rejects.toThrow(
      'failed to verify instance',
    );
    await engine.update('role/web', { bound_region: 'eu-west-1' });
    await expect(login(engine)).rejects.toThrow('region "us-east-1"');
    await engine.update('role/web', { bound_region: '' });
    const stopped = await world.instance();
    const answer = await login(engine, {}, region.document(stopped));
    await world.ec2.send(new StopInstancesCommand({ InstanceIds: [stopped] }));
    await expect(engine.renewLogin(answer)).rejects.toThrow("not in 'running' state");
  });

  it('go by the profile of the instance, and by its role', async () => {
    await world.role('web-role');
    const names = { InstanceProfileName: 'web-profile' };
    await world.iam.send(new CreateInstanceProfileCommand({ ...names, Path: '/web/' }));
    await world.iam.send(new AddRoleToInstanceProfileCommand({ ...names, RoleName: 'web-role' }));
    const own = region.document(await world.instance({ IamInstanceProfile: { Name: 'web-profile' } }));
    const arn = 'arn:aws:iam::123456789012:';
    const engine = await mountWith({ bound_iam_instance_profile_arn: `${arn}instance-profile/web/*` });
    expect((await login(engine, { nonce: 'mine' }, own))?.login).toBeDefined();
    await expect(login(engine)).rejects.toThrow('IAM instance profile ARN ""');
    await engine.update('role/web', { bound_iam_role_arn: `${arn}role/web-role` });
    expect((await login(engine, { nonce: 'mine' }, own))?.login).toBeDefined();
    await engine.update('role/web', { bound_iam_role_arn: `${arn}role/web` });
    await expect(login(engine, { nonce: 'mine' }, own)).rejects.toThrow(`IAM role ARN "${arn}role/web-role"`);
  });

  it('are forgotten when their tokens cannot live any more', async () => {
    const engine = await mountWith({});
    await login(engine);
    await tidy(engine.mount, tidiedInstances, 0);
    expect(await engine.list('identity-accesslist')).toEqual([instanceId]);
    // As if the time of the longest token had passed.
    await tidy(engine.mount, tidiedInstances, -engine.mount.system.maxLeaseTtlSeconds() - 1);
    expect(await engine.list('identity-accesslist')).toEqual([]);
  });
});

describe('a document within a signature', () => {
  const folder = mkdtempSync(join(tmpdir(), 'aws-'));
  const at = (name: string): string => join(folder, name);
  afterAll(() => rmSync(folder, { recursive: true }));

  /** As AWS makes them: DSA and SHA-1, lengths left open, no certificates. */
  const signed = (content: string, ...more: readonly string[]): Buffer => {
    const own = ['-signer', at('cert.pem'), '-inkey', at('key.pem'), '-md', 'sha1', '-outform', 'DER'];
    return openssl(['cms', '-sign', '-binary', '-nodetach', '-stream', '-nocerts', ...own, ...more], content);
  };

  it('is read if its signer is known, and nothing was changed', () => {
    openssl(['dsaparam', '-genkey', '-out', at('key.pem'), '1024']);
    openssl(['req', '-x509', '-new', '-key', at('key.pem'), '-subj', '/CN=aws', '-out', at('cert.pem')]);
    const certificate = new X509Certificate(openssl(['x509', '-in', at('cert.pem')]));
    const message = signed('{"region": "here"}');
    const read = (bytes: Uint8Array): string | undefined => {
      const content = signedContent(bytes, [certificate]);
      return content && Buffer.from(content).toString();
    };
    expect(read(message)).toBe('{"region": "here"}');
    const changed = Buffer.from(message.toString('latin1').replace('here', 'hers'), 'latin1');
    expect(read(changed)).toBeUndefined();
    expect(read(signed('{}', '-noattr'))).toBeUndefined();
    expect(signedContent(message, [])).toBeUndefined();
    expect(read(Buffer.from('none'))).toBeUndefined();
  });
});
