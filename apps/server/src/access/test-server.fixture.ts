import { once } from 'node:events';
import { closeSync, fstatSync, mkdtempSync, openSync, readSync, rmSync } from 'node:fs';
import { Agent, request } from 'node:http';
import type { ClientRequest, IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text as textOf } from 'node:stream/consumers';
import type { INestApplicationContext } from '@nestjs/common';
import { CofferNode } from '@coffer/node';
import { freePort } from '@coffer/testing';
import { devSettings, prepareDevServer } from '../dev/dev-mode.ts';
import { devStorage } from '../dev/dev-storage.ts';
import { DEV_OPTIONS, InProcessServer } from '../in-process-server.fixture.ts';
import { undeclaredRecords } from '../undeclared-records.fixture.ts';

export const ROOT_TOKEN = DEV_OPTIONS.rootTokenId;

/** A request. Without a token, the root token is sent; '' sends none. */
export interface Call {
  readonly method?: string;
  /** Below `/v1/`, unless it starts with a slash. */
  readonly path: string;
  readonly token?: string;
  /** A string is sent as it is, anything else as JSON. */
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface Reply {
  readonly status: number;
  readonly headers: IncomingMessage['headers'];
  readonly text: string;
}

/** The members of a successful response that tests read. */
export interface Envelope {
  readonly data: Readonly<Record<string, string>>;
  readonly auth: { readonly client_token: string; readonly accessor: string; readonly entity_id: string };
  readonly wrap_info: { readonly token: string; readonly accessor: string };
}

export interface AuditEntry {
  readonly type: 'request' | 'response';
  readonly error?: string;
  readonly auth: { readonly display_name?: string; readonly policy_results?: { readonly allowed: boolean } };
  readonly request: {
    readonly operation: string;
    readonly path: string;
    readonly namespace: { readonly path?: string };
    readonly remote_address: string;
    readonly reason?: string;
    readonly headers?: Readonly<Record<string, readonly string[]>>;
  };
}

/** A response that is still being received. */
export interface OpenStream {
  readonly received: () => string;
  readonly isClosed: () => boolean;
  readonly close: () => void;
}

/** Audit entries show it, so that a test finds those of one request. */
export const LABEL_HEADER = 'x-test-label';

export async function responseOf(sent: ClientRequest): Promise<IncomingMessage> {
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  // The server may close the connection after its response, while the body is still being sent.
  sent.on('error', (error) => response.destroy(error));
  return response;
}

/** The whole server in this process: Raft storage, all plugins, the web interface and a file audit device. */
export class TestServer {
  readonly node: CofferNode;
  readonly application: INestApplicationContext;
  readonly #port: number;
  readonly #folder: string;
  readonly #agent = new Agent({ keepAlive: true, maxFreeSockets: 32 });
  readonly #entries = new Map<string, AuditEntry[]>();
  #auditOffset = 0;

  private constructor(application: INestApplicationContext, port: number, folder: string) {
    this.application = application;
    this.node = application.get(CofferNode);
    this.#port = port;
    this.#folder = folder;
  }

  static async start(): Promise<TestServer> {
    const folder = mkdtempSync(join(tmpdir(), 'coffer-access-'));
    const data = join(folder, 'data');
    const options = { ...DEV_OPTIONS, port: await freePort(), kept: { folder, storage: devStorage(data) } };
    const settings = devSettings(options);
    const listeners = settings.listeners.map((each) => ({
      ...each,
      // A development server opens `sys/metrics` to everyone.
      handler: { ...each.handler, opens: [] },
    }));
    const { application } = await InProcessServer.start({ ...settings, listeners });
    const server = new TestServer(application, options.port, folder);
    await prepareDevServer(server.node, options);
    await server.write(`sys/config/auditing/request-headers/${LABEL_HEADER}`, { hmac: false });
    await server.write('sys/audit/file', { type: 'file', options: { file_path: join(folder, 'audit.log') } });
    return server;
  }

  /** @throws Error if the server has stored a record that no part or engine declares */
  async stop(): Promise<void> {
    const undeclared = await undeclaredRecords(this.application);
    this.#agent.destroy();
    await this.application.close();
    rmSync(this.#folder, { recursive: true });
    if (undeclared.length > 0) throw new Error(`these records have no RecordKind: ${undeclared.join(', ')}`);
  }

  /** A request whose body is still to be written. */
  open({ method = 'GET', path, token = ROOT_TOKEN, headers }: Call): ClientRequest {
    return request({
      host: '127.0.0.1',
      port: this.#port,
      agent: this.#agent,
      method,
      path: path.startsWith('/') ? path : `/v1/${path}`,
      headers: { ...(token === '' ? {} : { 'x-vault-token': token }), ...headers },
    });
  }

  /** Resolves when the head of the response has arrived. */
  begin(call: Call): Promise<IncomingMessage> {
    const { body } = call;
    return responseOf(
      this.open(call).end(typeof body === 'string' || body instanceof Uint8Array ? body : JSON.stringify(body)),
    );
  }

  async call(call: Call): Promise<Reply> {
    const response = await this.begin(call);
    return { status: response.statusCode ?? 0, headers: response.headers, text: await textOf(response) };
  }

  /** @throws Error unless the request succeeds */
  async must(call: Call): Promise<Envelope> {
    const { status, text } = await this.call(call);
    if (status >= 300) throw new Error(`${call.method ?? 'GET'} ${call.path}: ${String(status)} ${text}`);
    return JSON.parse(text || '{}') as Envelope;
  }

  /** A write that must succeed. */
  write(path: string, body: object = {}, token = ROOT_TOKEN): Promise<Envelope> {
    return this.must({ method: 'POST', path, body, token });
  }

  /** @throws Error unless the server responds with 200 */
  async stream(call: Call): Promise<OpenStream> {
    const response = await this.begin(call);
    if (response.statusCode !== 200) throw new Error(`${call.path}: ${await textOf(response)}`);
    let received = '';
    response.on('data', (chunk: Buffer) => (received += chunk.toString()));
    return { received: () => received, isClosed: () => response.closed, close: () => response.destroy() };
  }

  /** @throws Error unless the server accepts the WebSocket */
  async subscribe({ path, token = ROOT_TOKEN, headers }: Call): Promise<OpenStream> {
    const url = `ws://127.0.0.1:${String(this.#port)}/v1/${path}`;
    const socket = new WebSocket(url, { headers: { 'x-vault-token': token, ...headers } });
    let received = '';
    socket.onmessage = ({ data }) => (received += String(data));
    await new Promise((resolve, reject) => {
      socket.onopen = resolve;
      socket.onerror = () => reject(new Error(`${path}: the WebSocket was rejected`));
    });
    return {
      received: () => received,
      isClosed: () => socket.readyState === socket.CLOSED,
      close: () => socket.close(),
    };
  }

  /** The audit entries of the requests that carried a label. */
  audited(label: string): readonly AuditEntry[] {
    for (const line of this.#newAuditLines()) {
      const entry = JSON.parse(line) as AuditEntry;
      const own = entry.request.headers?.[LABEL_HEADER]?.[0];
      if (own !== undefined) this.#entries.set(own, [...(this.#entries.get(own) ?? []), entry]);
    }
    return this.#entries.get(label) ?? [];
  }

  #newAuditLines(): readonly string[] {
    const file = openSync(join(this.#folder, 'audit.log'), 'r');
    try {
      const bytes = Buffer.alloc(fstatSync(file).size - this.#auditOffset);
      readSync(file, bytes, 0, bytes.length, this.#auditOffset);
      const whole = bytes.subarray(0, bytes.lastIndexOf('\n') + 1);
      this.#auditOffset += whole.length;
      return whole.toString().split('\n').slice(0, -1);
    } finally {
      closeSync(file);
    }
  }
}
