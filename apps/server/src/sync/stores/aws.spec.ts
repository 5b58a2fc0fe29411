import { AwsSync } from '@coffer/sync-aws-sm';
import { HISTORY, WRITE, cloud, signal } from './scripted-store.fixture.ts';

process.env.AWS_ENDPOINT_URL_SECRETS_MANAGER = cloud.url;
const SETTINGS = { region: 'eu-west-1', access_key_id: 'AKIA', secret_access_key: 'key' };
const connect = (more = {}) => cloud.connect(new AwsSync(), { ...SETTINGS, ...more });
const store = connect();
const failure = (type: string, message = '', status = 400) => [status, { __type: type, message }] as const;
const LABELED = { VersionIdsToStages: { v1: ['AWSPREVIOUS'], v2: ['AWSCURRENT'] } };

it.each([
  [{ region: 's3-us-west-2' }, 'region: expected'],
  [{ access_key_id: undefined, secret_access_key: undefined }, "cannot use the server's identity"],
  [{ external_id: 'x' }, 'without role_arn'],
  [{ replica_regions: { 'eu-west-1': '' } }, 'is the primary region'],
  [{ custom_tags: { 'Coffer-Sync': 'x' } }, 'is a built-in tag'],
])('rejects the settings %j', (settings, message) => {
  expect(() => connect(settings)).toThrow(message);
});

it('describes the current version, its owner and a pending deletion', async () => {
  cloud.routes.DescribeSecret = { ...LABELED, Tags: [{ Key: 'coffer-sync', Value: 'd-2' }], DeletedDate: 5 };
  expect(await store.describe('a', signal)).toEqual({ version: 'v2', owner: 'd-2', isDeleted: true });
  cloud.routes.DescribeSecret = failure('ResourceNotFoundException');
  expect(await store.describe('a', signal)).toBeUndefined();
  cloud.routes.DescribeSecret = failure('AccessDeniedException');
  await expect(store.describe('a', signal)).rejects.toThrow('check the permissions');
});

it.each([
  [{ versions: ['v1', 'v2'] }, false],
  [{ versions: ['v2'] }, true],
  [{ versions: ['v2'], uncertainWrites: [{ id: 'v1', fromMs: 0, toMs: 0 }] }, false],
  [{ versions: ['v2'], writeCount: undefined }, false],
  [{ versions: ['v1', 'v2'], isAdopted: true }, true],
  [{ versions: ['v1', 'v2'], wasEdited: true }, true],
  [{ isAdopted: undefined, sinceMs: 700_000 }, false],
  [{ isAdopted: undefined, sinceMs: 699_999 }, true],
  [{ isAdopted: undefined, sinceMs: 1_000_001 }, true],
  [{ isAdopted: undefined, wasEdited: true }, true],
])("with the history %j, a deletion could destroy others' versions: %s", async (history, expected) => {
  cloud.routes.DescribeSecret = { ...LABELED, CreatedDate: 1000 };
  expect(await store.isShared('a', 'v2', { ...HISTORY, ...history }, signal)).toBe(expected);
});

it('decides nothing by a read that lacks the last write', async () => {
  cloud.routes.DescribeSecret = LABELED;
  await expect(store.isShared('a', 'v3', HISTORY, signal)).rejects.toThrow('does not show the last write');
});

it('deletes recoverably, even if a read misses the secret, and reports a denied deletion', async () => {
  cloud.routes.DescribeSecret = failure('ResourceNotFoundException');
  await store.remove('a', signal);
  expect(cloud.writes).toEqual([['DeleteSecret', { SecretId: 'a' }]]);
  cloud.routes.DeleteSecret = failure('AccessDeniedException');
  await expect(store.remove('a', signal)).rejects.toThrow('AccessDenied');
});

it('creates a new secret with its owner tag and its KMS key, and never updates in place of that', async () => {
  cloud.routes.CreateSecret = { VersionId: 'v1' };
  await connect({ kms_key_id: 'k' }).put('a', { ...WRITE, tags: { 'coffer-sync': 'forged' } }, undefined, signal);
  const Tags = expect.arrayContaining([{ Key: 'coffer-sync', Value: 'd-1' }]);
  expect(cloud.writes).toEqual([['CreateSecret', expect.objectContaining({ KmsKeyId: 'k', Tags })]]);
});

it.each([
  ['a rejection', failure('InvalidRequestException', 'bad: hunter2'), 'bad-request', ['UntagResource']],
  ['a rate limit', failure('ThrottlingException'), 'quota-exceeded', ['UntagResource']],
  ['an unknown outcome', failure('InternalServiceError', '', 500), 'outside-failed', []],
])('tags an adopted secret first, tries once, and quotes no value after %s', async (_, response, code, undone) => {
  cloud.routes.UpdateSecret = response;
  await expect(store.put('a', WRITE, { version: 'v1' }, signal)).rejects.toMatchObject({
    code,
    message: expect.not.stringContaining('hunter2'),
  });
  expect(cloud.written).toEqual(['TagResource', 'UpdateSecret', ...undone]);
});

it('reports a failed replica as incomplete, and overwrites nothing there', async () => {
  cloud.routes.CreateSecret = { VersionId: 'v1' };
  cloud.routes.ReplicateSecretToRegions = { ReplicationStatus: [{ Region: 'us-east-1', Status: 'Failed' }] };
  const written = await connect({ replica_regions: { 'us-east-1': '' } }).put('a', WRITE, undefined, signal);
  expect(written.incomplete).toContain('us-east-1');
  expect(cloud.writes[1]?.[1]).toEqual({ SecretId: 'a', AddReplicaRegions: [{ Region: 'us-east-1' }] });
});
