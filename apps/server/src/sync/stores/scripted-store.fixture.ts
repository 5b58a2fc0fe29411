/* A cloud's API with scripted responses, for the rules of the sync destinations. `e2e/sync` has whole mocks. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { CopyHistory, SecretStore, SecretWrite, StoreAccess, SyncDestinationType } from '@coffer/sdk';

/** The body of a response with the status 200, or a status, a body and headers. */
export type Scripted = object | readonly [status: number, body?: object, headers?: Readonly<Record<string, string>>];

export const signal: AbortSignal = new AbortController().signal;
export const ACCESS: StoreAccess = {
  allowedAddresses: ['127.0.0.1/32'],
  allowedPorts: undefined,
  nodeIdentity: 'never',
};
export const WRITE: SecretWrite = { value: 'hunter2', owner: 'd-1', tags: {}, removedTags: [] };
export const HISTORY: CopyHistory = {
  owner: 'd-1',
  sinceMs: 1_000_000,
  versions: [],
  uncertainWrites: [],
  writeCount: 2,
  isAdopted: false,
  wasEdited: false,
};

const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
  void text(request).then((sent) => {
    const action = String(request.headers['x-amz-target'] ?? '').split('.')[1];
    const path = (request.url ?? '').replace(/\?.*/, '').replace(/^\/(v1\/projects\/p\/|api\/v3\/)?/, '');
    const route = action ?? `${request.method ?? ''} ${path}`;
    const isToken = route.endsWith('token');
    if (!isToken && !/^(GET|Describe)/.test(route)) cloud.writes.push([route, JSON.parse(sent || '{}') as object]);
    const found = isToken ? { access_token: 'token', expires_in: 3600 } : (cloud.routes[route] ?? {});
    const [status, body = {}, headers] = (Array.isArray(found) ? found : [200, found]) as [number, object?, object?];
    response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(body));
  });
}).listen(0, '127.0.0.1');
await once(server, 'listening');

const stores: SecretStore[] = [];

export const cloud = {
  url: `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`,
  /** By `METHOD path`, or by AWS's action. Others get an empty object. */
  routes: {} as Record<string, Scripted>,
  /** The route and the body of each request that could change something. */
  writes: [] as [string, object][],
  get written(): string[] {
    return this.writes.map(([route]) => route);
  },
  /** A client, which is closed after the spec file. Its optional methods are the caller's to know. */
  connect<Settings>(type: SyncDestinationType<Settings>, settings: Settings, access = {}): Required<SecretStore> {
    const store = type.connect(settings, { ...ACCESS, ...access });
    stores.push(store);
    return store as Required<SecretStore>;
  },
};

beforeEach(() => void Object.assign(cloud, { routes: {}, writes: [] }));
afterAll(() => {
  for (const store of stores) store.close();
  server.close().closeAllConnections();
});
