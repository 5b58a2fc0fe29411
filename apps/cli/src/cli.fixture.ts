/* Runs the CLI in the test's process, against a scripted server or a real one. Each spec file gets its own home. */
import { once } from 'node:events';
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { jest } from '@jest/globals';
import { ApiClient } from '@coffer/api-client';
import type { ApiResponse } from '@coffer/api-client';
import { clientSettings } from './http-flags.ts';
import { parseFlags } from './flags.ts';
import { main } from './main.ts';

type Environment = Readonly<Record<string, string | undefined>>;

export const home = realpathSync(mkdtempSync(join(tmpdir(), 'coffer-cli-')));
afterAll(() => rmSync(home, { recursive: true }));

for (const name of Object.keys(process.env))
  if (/^(VAULT|COFFER)_(?!TEST|PLANTED)/.test(name)) Reflect.deleteProperty(process.env, name);
Object.assign(process.env, { HOME: home, COFFER_PROJECT: 'off', VAULT_MAX_RETRIES: '0', VAULT_TOKEN: 'root' });

/** @returns the path of a file in `home` with this content */
export function fileWith(name: string, content: string): string {
  writeFileSync(join(home, name), content);
  return join(home, name);
}

function setEnvironment(variables: Environment): void {
  for (const [name, value] of Object.entries(variables))
    if (value === undefined) Reflect.deleteProperty(process.env, name);
    else process.env[name] = value;
}

/** @param line words, or a text that is split at its spaces */
export async function coffer(
  line: string | readonly string[],
  env: Environment = {},
): Promise<{ code: number; out: string; err: string }> {
  const printed = { stdout: '', stderr: '' };
  const spies = (['stdout', 'stderr'] as const).map((name) =>
    jest.spyOn(process[name], 'write').mockImplementation((chunk, done) => {
      printed[name] += String(chunk);
      if (typeof done === 'function') (done as () => void)();
      return true;
    }),
  );
  const before = Object.fromEntries(Object.keys(env).map((name) => [name, process.env[name]]));
  setEnvironment(env);
  try {
    const code = await main(typeof line === 'string' ? line.split(' ') : line, 'coffer');
    return { code, out: printed.stdout, err: printed.stderr };
  } finally {
    setEnvironment(before);
    for (const spy of spies) spy.mockRestore();
  }
}

/** The JSON that a command prints. */
export const jsonOf = async (line: string, env: Environment = {}): Promise<unknown> =>
  JSON.parse((await coffer(line, { ...env, VAULT_FORMAT: 'json' })).out);

export interface Received {
  /** The method and the path, without `/v1/` and the query. */
  readonly route: string;
  readonly query: Readonly<Record<string, string>>;
  readonly headers: IncomingHttpHeaders;
  readonly body: Readonly<Record<string, unknown>>;
}

/** The body of a response with the status 200, or a status, a body and further headers. */
export type Scripted = object | readonly [status: number, body?: object | boolean, headers?: object];

export interface ScriptedServer {
  readonly url: string;
  /** By `Received.route`. Others get a 404. Both these and `received` are emptied before each test. */
  routes: Record<string, Scripted | ((request: Received) => Scripted)>;
  received: Received[];
  /** The bodies that were sent to a route. */
  readonly bodies: (route: string) => readonly Received['body'][];
}

export const DENIED: Scripted = [403, { errors: ['permission denied'] }];
export const HELD: Scripted = { wrap_info: { token: 'hvs.wrapping', accessor: 'held-1', ttl: 60 } };

/** Starts a server for this spec file. The first one becomes `VAULT_ADDR`. Node's parser rejects the method LIST. */
export async function scriptedServer(): Promise<ScriptedServer> {
  const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    void text(request).then((sent) => {
      const { pathname, searchParams } = new URL(request.url ?? '', scripted.url);
      const route = `${request.method ?? ''} ${pathname.replace(/^\/(v1\/)?/, '')}`;
      const body = (sent.startsWith('{') ? JSON.parse(sent) : {}) as Received['body'];
      const received = { route, query: Object.fromEntries(searchParams), headers: request.headers, body };
      scripted.received.push(received);
      const found = scripted.routes[route] ?? [404, { errors: [] }];
      const result = typeof found === 'function' ? (found(received) as Scripted) : found;
      const [status, content, headers] = (Array.isArray(result) ? result : [200, result]) as [
        number,
        unknown?,
        object?,
      ];
      response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(content));
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const scripted: ScriptedServer = {
    url: `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`,
    routes: {},
    received: [],
    bodies: (route) => scripted.received.filter((each) => each.route === route).map(({ body }) => body),
  };
  beforeEach(() => void Object.assign(scripted, { routes: {}, received: [] }));
  afterAll(() => server.close().closeAllConnections());
  process.env.VAULT_ADDR ??= scripted.url;
  return scripted;
}

export interface RealServer {
  /** With the root token. @throws ApiError */
  readonly write: (path: string, body?: object) => Promise<ApiResponse | undefined>;
  /** @returns the response's data, or the status of an error */
  readonly read: (path: string) => Promise<Readonly<Record<string, unknown>> | number>;
  /** @returns the environment of a caller with this policy, and an entity of its own */
  readonly callerWith: (policy: string) => Promise<Environment>;
}

/** Starts a development server for this spec file, and makes it `VAULT_ADDR`. */
export async function realServer(): Promise<RealServer> {
  const { url, close } = await (await import('@coffer/server/dev-server')).startDevServer();
  afterAll(close);
  process.env.VAULT_ADDR = url;
  const client = new ApiClient(clientSettings(parseFlags([], []).flags, { VAULT_ADDR: url }, 'root'));
  const write: RealServer['write'] = (path, body = {}) => client.send({ method: 'POST', path, body });
  let count = 0;
  return {
    write,
    read: (path) =>
      client.send({ method: 'GET', path }).then(
        (response) => response?.data ?? {},
        (error: unknown) => (error as { status: number }).status,
      ),
    async callerWith(policy) {
      const name = `caller-${String(count++)}`;
      await write(`sys/policies/acl/${name}`, { policy });
      await write('auth/token/roles/caller', { allowed_entity_aliases: '*' });
      const created = await write('auth/token/create/caller', { policies: [name], entity_alias: name });
      return { VAULT_TOKEN: created?.auth?.client_token };
    },
  };
}
