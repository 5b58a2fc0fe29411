import { GoogleSync } from '@coffer/sync-gcp-sm';
import { rsaKey } from '@coffer/testing/clouds';
import { HISTORY, WRITE, cloud, signal } from './scripted-store.fixture.ts';

process.env.CLOUDSDK_API_ENDPOINT_OVERRIDES_SECRETMANAGER = cloud.url;
process.env.GCE_METADATA_HOST = new URL(cloud.url).host;
const credentials = JSON.stringify({
  type: 'service_account',
  project_id: 'p',
  client_email: 'a@p.test',
  private_key_id: 'k',
  private_key: rsaKey('k').privateKey.export({ type: 'pkcs8', format: 'pem' }),
  token_uri: `${cloud.url}/token`,
});
const connect = (more = {}) => cloud.connect(new GoogleSync(), { credentials, ...more });
const store = connect();
const failure = (code: number, status: string, message: string) => [code, { error: { status, message } }] as const;
const TIME = '1970-01-01T00:00:10Z';
const version = (number: number, state = 'ENABLED') => ({
  name: `a/versions/${String(number)}`,
  state,
  createTime: TIME,
});
const secret = (written: string, owner = 'd-1') => ({
  name: 'secrets/a',
  labels: { 'coffer-sync': owner, 'hashicorp-vault': '' },
  annotations: { 'coffer-sync-versions': written },
});
const destroyed = (): string[] => cloud.written.flatMap((route) => /(\d+):destroy/.exec(route)?.[1] ?? []);

it.each([
  [{ credentials: undefined }, "cannot use the server's identity"],
  [{ credentials: '{"type":"external_account"}' }, 'credentials: '],
  [{ project_id: '../q' }, 'project_id: expected'],
  [{ replica_regions: { 'us-east1': 'projects/p/locations/us-west1/keyRings/r/cryptoKeys/k' } }, 'locations/us-east1'],
  [{ replica_regions: { 'us-east1': '', 'us-west1': 'k' } }, 'for every region or for none'],
])('rejects the settings %j', (settings, message) => {
  expect(() => connect(settings)).toThrow(message);
});

it.each([
  [failure(404, 'NOT_FOUND', 'Secret [projects/p/secrets/a] not found'), true],
  [failure(404, 'NOT_FOUND', 'Project p not found'), false],
  [failure(400, 'FAILED_PRECONDITION', 'the KMS key is DISABLED'), false],
  [failure(403, 'PERMISSION_DENIED', 'projects/p/secrets/a'), false],
])('takes %j for a missing secret: %s', async (response, isMissing) => {
  cloud.routes['GET secrets/a'] = response;
  expect(await store.describe('a', signal).catch(() => 'failed')).toBe(isMissing ? undefined : 'failed');
});

it.each([
  ['d-1 2', 'ENABLED', { writeCount: 2 }, false],
  ['d-1 2', 'ENABLED', { writeCount: 2, wasEdited: true }, true],
  ['d-1 2', 'ENABLED', {}, true],
  ['d-1 2', 'DISABLED', {}, true],
  ['d-1 2', 'DESTROYED', {}, false],
  ['d-1 1 2', 'ENABLED', {}, false],
  ['d-2 1 2', 'ENABLED', {}, true],
  ['d-1 2', 'ENABLED', { versions: [`1@${TIME}`] }, false],
  ['d-1 1 2', 'ENABLED', { isAdopted: true }, true],
])("with the annotation %s, a version that is %s and %j is somebody else's: %s", async (written, state, more, is) => {
  cloud.routes = {
    'GET secrets/a': secret(written),
    'GET secrets/a/versions/1': version(1, state),
    'GET secrets/a/versions/2': version(2),
  };
  expect(await store.isShared('a', `2@${TIME}`, { ...HISTORY, writeCount: 1, ...more }, signal)).toBe(is);
});

describe('a new version', () => {
  const put = (client = store) => client.put('a', WRITE, { version: `3@${TIME}` }, signal);
  const annotated = (written: string) => ['PATCH secrets/a', { annotations: { 'coffer-sync-versions': written } }];
  beforeEach(() => void (cloud.routes = { 'GET secrets/a': secret('d-1 2'), 'POST secrets/a:addVersion': version(4) }));

  it.each([
    ['d-1 2', ['2']],
    ['d-2 2', []],
  ])('after the annotation %s destroys only %j', async (written, numbers) => {
    cloud.routes['GET secrets/a'] = secret(written);
    expect(await put()).toEqual({ version: `4@${TIME}`, owner: 'd-1' });
    expect([destroyed(), cloud.writes.at(-1)]).toEqual([numbers, annotated('d-1 4')]);
  });

  it('is incomplete if a former one stays readable, which stays listed', async () => {
    cloud.routes['POST secrets/a/versions/2:destroy'] = failure(403, 'PERMISSION_DENIED', '');
    expect((await put()).incomplete).toContain('a later step was rejected');
    expect(cloud.writes.at(-1)).toEqual(annotated('d-1 2 4'));
  });

  it("is not stored outside the destination's regions", async () => {
    await expect(put(connect({ replica_regions: { 'europe-west1': '' } }))).rejects.toThrow('differs from');
    expect(cloud.writes).toEqual([]);
  });

  it('that is rejected leaves an adopted secret to its owner', async () => {
    cloud.routes['GET secrets/a'] = cloud.routes['PATCH secrets/a'] = secret('', 'd-2');
    cloud.routes['POST secrets/a:addVersion'] = failure(400, 'INVALID_ARGUMENT', btoa('hunter2'));
    await expect(put()).rejects.toThrow(/status 400$/);
    expect(cloud.writes.at(-1)).toEqual(['PATCH secrets/a', { labels: secret('', 'd-2').labels }]);
  });
});

it("destroys its own versions of a shared secret, and not the others'", async () => {
  cloud.routes = { 'GET secrets/a': secret('d-1 2'), 'GET secrets/a/versions/3': version(3) };
  await store.disable('a', `4@${TIME}`, { ...HISTORY, versions: ['3@1970-01-01T00:00:01Z'] }, signal);
  expect(destroyed()).toEqual(['2', '4']);
});
