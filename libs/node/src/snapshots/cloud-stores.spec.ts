import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import type { AzureTarget, GoogleTarget } from '@coffer/core-system';
import { httpClient } from '@coffer/http-client';
import type { HttpAnswer, HttpRequest } from '@coffer/http-client';
import { GoogleCloud, GoogleStorage } from '@coffer/testing/clouds';
import { AZURITE_ACCOUNT, googleStoragePackages, runAzurite } from '@coffer/testing/databases';
import type { RunningAzurite } from '@coffer/testing/databases';
import { AzureBlobStore } from './azure-blob-store.ts';
import { GcsStore } from './gcs-store.ts';
import { PART_BYTES } from './object-transfer.ts';
import type { StoreHost } from './object-transfer.ts';
import type { SnapshotStore } from './snapshot-store.ts';

const SNAPSHOT = randomBytes(2 * PART_BYTES + 1000);
const SMALL = SNAPSHOT.subarray(0, 10);

let azurite: RunningAzurite;
let google: GoogleCloud;
let gcs: GoogleStorage;
let sent: HttpRequest[];
/** Responds in place of the server, or changes the request. */
let intercept: (request: HttpRequest) => HttpAnswer | HttpRequest;
const stores: SnapshotStore[] = [];

beforeAll(async () => {
  azurite = await runAzurite('backups');
  google = await new GoogleCloud().open();
  gcs = await new GoogleStorage('backups', (token) => google.accepts(token)).open();
}, 900_000);
afterAll(() => Promise.all([azurite.program.remove(), google.close(), gcs.close()]));
beforeEach(() => {
  sent = [];
  intercept = (request) => request;
});
afterEach(() => stores.splice(0).forEach((store) => store.close()));

const host = (env: StoreHost['env']): StoreHost => ({
  env,
  connect: (options) => {
    const client = httpClient({ ...options, retriesMax: 1 });
    const send = (request: HttpRequest): Promise<HttpAnswer> => {
      sent.push(request);
      const next = intercept(request);
      return 'status' in next ? Promise.resolve(next) : client.send(next);
    };
    return { send, close: () => client.close() };
  },
});

function azureStore(prefix: string, more: Partial<AzureTarget> = {}, env = {}): SnapshotStore {
  const place = { container: 'backups', environment: '', azureEndpoint: azurite.url, ...AZURITE_ACCOUNT };
  const target: AzureTarget = { kind: 'azure-blob', ...place, authMode: 'shared', clientId: '', ...more };
  return stores[stores.push(new AzureBlobStore(target, prefix, host(env))) - 1] as SnapshotStore;
}

function gcsStore(prefix: string, more: Partial<GoogleTarget> = {}, env = {}): SnapshotStore {
  const place = { googleBucket: 'backups', googleEndpoint: gcs.url, googleDisableTls: false };
  const target: GoogleTarget = { kind: 'google-gcs', ...place, serviceAccountKey: google.credentials, ...more };
  return stores[stores.push(new GcsStore(target, prefix, host(env))) - 1] as SnapshotStore;
}

const holds = async (store: SnapshotStore, name: string, bytes: Buffer): Promise<boolean> =>
  (await buffer(await store.read(name))).equals(bytes);
const response = (status: number, body: string): HttpAnswer => ({ status, headers: {}, body: Buffer.from(body) });

describe.each([
  ['Azure Blob Storage', azureStore],
  ['Google Cloud Storage', gcsStore],
])('%s', (service, open) => {
  it.each([10, PART_BYTES, SNAPSHOT.length])('stores, lists, reads and deletes %d bytes', async (size) => {
    const store = open('a b/ü&+%?#');
    await store.put('a.snap', Readable.from([SNAPSHOT.subarray(0, size)]));
    expect(await store.list()).toEqual([{ name: 'a.snap', size }]);
    expect(await holds(store, 'a.snap', SNAPSHOT.subarray(0, size))).toBe(true);
    await store.remove('a.snap');
    await store.remove('a.snap');
    expect(await store.list()).toEqual([]);
  });

  it('lists all pages of its own folder only', async () => {
    const store = open('');
    for (const name of ['a', 'b', 'below/c', 'd']) await store.put(name, Readable.from([SMALL]));
    expect((await store.list()).map(({ name }) => name)).toEqual(['a', 'b', 'd']);
  });

  it('uploads while it reads, and leaves no snapshot where the source fails', async () => {
    const store = open('failing');
    async function* source(): AsyncGenerator<Uint8Array> {
      yield await Promise.resolve(SNAPSHOT);
      throw new Error('the node was sealed');
    }
    await expect(store.put('a.snap', source())).rejects.toThrow('the node was sealed');
    expect(sent.filter(({ body }) => body?.length === PART_BYTES)).toHaveLength(2);
    expect(await store.list()).toEqual([]);
  });

  it('says that it is throttled', async () => {
    intercept = (request) => (request.url.includes('backups') ? response(503, '') : request);
    await expect(open('').list()).rejects.toThrow(
      `${service}: failed to list the snapshots: status 503; the service is throttling`,
    );
  });

  it("does not take a proxy's page for an empty list", async () => {
    intercept = (request) => (request.url.includes('backups') ? response(200, '<html>') : request);
    await expect(open('').list()).rejects.toThrow(service);
  });
});

describe('Azure Blob Storage', () => {
  it('names a wrong key and a missing container', async () => {
    await expect(azureStore('', { accountKey: 'd3Jvbmc=' }).remove('a')).rejects.toThrow('status 403: Auth');
    await expect(azureStore('', { container: 'none' }).list()).rejects.toThrow('status 404: ContainerNotFound');
  });

  it('continues a list at its marker', async () => {
    const store = azureStore('paged');
    for (const name of ['a', 'b']) await store.put(name, Readable.from([SMALL]));
    const first = '<EnumerationResults><Blob><Name>paged/a</Name></Blob><NextMarker>paged/a</NextMarker>';
    intercept = (request) => (request.url.includes('marker=') ? request : response(200, first));
    expect((await store.list()).map(({ name }) => name)).toEqual(['a', 'b']);
  });

  it.each([
    ['managed', 'http://identity.test/metadata/identity/oauth2/token?'],
    ['environment', 'https://login.microsoftonline.com/tenant/oauth2/v2.0/token'],
  ] as const)('sends a token of the node with azure_auth_mode=%s', async (authMode, tokenUrl) => {
    const env = {
      ...{ AZURE_TENANT_ID: 'tenant', AZURE_CLIENT_SECRET: 'secret' },
      AZURE_POD_IDENTITY_AUTHORITY_HOST: 'http://identity.test',
    };
    intercept = ({ url }) =>
      response(200, url.startsWith(tokenUrl) ? '{"access_token":"t","expires_in":3600}' : '<EnumerationResults/>');
    await azureStore('', { authMode, clientId: 'app', accountKey: '' }, env).list();
    expect(JSON.stringify(sent[0])).toMatch(/client_id=app/);
    expect(JSON.stringify(sent[0])).toContain(encodeURIComponent('https://storage.azure.com'));
    expect(sent[1]?.headers?.authorization).toBe('Bearer t');
  });
});

describe('Google Cloud Storage', () => {
  it('repeats a throttled part, and sends again what was not stored', async () => {
    const store = gcsStore('slow');
    gcs.faults.push('partial', 'throttled');
    await store.put('a.snap', Readable.from([SNAPSHOT]));
    expect(gcs.faults).toEqual([]);
    expect(await holds(store, 'a.snap', SNAPSHOT)).toBe(true);
  });

  it("uses the node's service account, and names a missing bucket", async () => {
    const env = { GCE_METADATA_HOST: new URL(google.url).host };
    await expect(gcsStore('', { serviceAccountKey: '', googleBucket: 'none' }, env).list()).rejects.toThrow(
      'status 404: The specified bucket does not exist.',
    );
  });

  it("exchanges objects with Google's library through the same mock", async () => {
    interface File {
      readonly name: string;
      save(bytes: Buffer, options: object): Promise<void>;
      download(options?: object): Promise<[Buffer]>;
      delete(): Promise<unknown>;
    }
    interface Bucket {
      file(name: string): File;
      getFiles(query: object): Promise<[File[]]>;
    }
    const load = googleStoragePackages();
    const { Storage } = load('@google-cloud/storage') as {
      Storage: new (options: object) => { bucket(name: string): Bucket };
    };
    const { OAuth2Client } = load('google-auth-library') as { OAuth2Client: new (options: object) => object };
    const store = gcsStore('both');
    for (const name of ['ours', 'third']) await store.put(name, Readable.from([SNAPSHOT]));
    // Without credentials and a project, the library would look for a metadata server.
    const token = sent.at(-1)?.headers?.authorization?.replace('Bearer ', '');
    const authClient = new OAuth2Client({ credentials: { access_token: token } });
    const options = { apiEndpoint: gcs.url, projectId: 'p', authClient, useAuthWithCustomEndpoint: true };
    const bucket = new Storage(options).bucket('backups');
    await bucket.file('both/theirs').save(SNAPSHOT, { chunkSize: PART_BYTES, validation: false });
    expect(await holds(store, 'theirs', SNAPSHOT)).toBe(true);
    const [part] = await bucket.file('both/ours').download({ start: 5, end: PART_BYTES + 5 });
    expect(part.equals(SNAPSHOT.subarray(5, PART_BYTES + 6))).toBe(true);
    const [files] = await bucket.getFiles({ prefix: 'both/', delimiter: '/' });
    expect(files.map(({ name }) => name)).toEqual(['both/ours', 'both/theirs', 'both/third']);
    await bucket.file('both/ours').delete();
    expect((await store.list()).map(({ name }) => name)).toEqual(['theirs', 'third']);
  }, 900_000);
});
