import { request as httpRequest } from 'node:http';
import type { Agent, ClientRequest, IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import type { SecureVersion } from 'node:tls';
import { refuseUpgrade } from '@coffer/kernel';
import type { Clock, Log } from '@coffer/kernel';
import { DIRECT, USER_AGENT, outboundAgent, tlsClientOptions } from '@coffer/outbound';
import { closedError } from '../closed-error.ts';
import { Unreachable } from '../remote-store.ts';

/** PEM, and how the server is looked at. */
export interface ClientTls {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  /** 1.2 if left out. */
  readonly minVersion?: SecureVersion;
  /** False: any server is taken for the right one. */
  readonly rejectUnauthorized?: boolean;
}

export interface HttpQuestion {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** A Unix socket to connect to, instead of the URL's host. */
  readonly socketPath?: string | undefined;
}

export interface HttpAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

/** Storage is cluster traffic: it never goes through a proxy. */
const AGENT_OPTIONS = { keepAlive: true, maxSockets: 64, proxy: DIRECT };

/** The request never left this machine. */
export class NotSent extends Unreachable {}

/** Codes of failures to reach a machine at all. */
const NOT_SENT: ReadonlySet<unknown> = new Set([
  'ECONNREFUSED',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'ENOTFOUND',
  'EAI_AGAIN',
]);

/** Asks a database that speaks HTTP, over connections that are kept. */
export class HttpTransport {
  readonly #database: string;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #readTls: () => ClientTls;
  readonly #plain = outboundAgent('http:', AGENT_OPTIONS);
  readonly #secure: Agent;
  #tls: ClientTls = {};
  #closed = false;

  /**
   * @param database its name, for messages
   * @param readTls asked for each new connection: certificates are replaced while nodes run; may throw
   */
  constructor(database: string, readTls: () => ClientTls, clock: Clock, log: Log) {
    this.#database = database;
    this.#readTls = readTls;
    this.#clock = clock;
    this.#log = log;
    this.#secure = freshTlsAgent(() => this.#tlsNow());
  }

  get closed(): boolean {
    return this.#closed;
  }

  #tlsNow(): ClientTls {
    try {
      this.#tls = this.#readTls();
    } catch (error) {
      this.#log.warn(`failed to reload the TLS files for ${this.#database}; the previous ones stay in use`, { error });
    }
    return this.#tls;
  }

  /**
   * @param patienceMs for the whole answer
   * @throws NotSent, Unreachable: it may have taken effect; StorageError `closed`
   */
  ask(url: URL, question: HttpQuestion, patienceMs: number): Promise<HttpAnswer> {
    return new Promise((resolve, reject) => {
      const request = this.open(url, question, (response) => {
        const parts: Buffer[] = [];
        response.on('data', (part: Buffer) => parts.push(part));
        response.on('end', () => {
          cancel();
          const { statusCode = 0, headers } = response;
          resolve({ status: statusCode, headers, text: Buffer.concat(parts).toString() });
        });
        response.on('error', (cause) =>
          reject(new Unreachable(`the response of ${this.#database} was truncated`, { cause })),
        );
      });
      const cancel = this.#clock.after(patienceMs, () => {
        request.destroy(new Error(`the request to ${this.#database} timed out`));
      });
      request.on('error', (cause: NodeJS.ErrnoException) => {
        cancel();
        if (this.#closed) reject(closedError());
        else if (NOT_SENT.has(cause.code))
          reject(new NotSent(`${this.#database} cannot be reached (${String(cause.code)})`, { cause }));
        else reject(new Unreachable(cause.message, { cause }));
      });
      request.end(question.body);
    });
  }

  /** The same for an answer that goes on and on. The caller sends the body, and looks after errors. */
  open(url: URL, question: HttpQuestion, onResponse: (response: IncomingMessage) => void): ClientRequest {
    const { method, headers, socketPath } = question;
    const options = { method, socketPath, headers: { 'user-agent': USER_AGENT, ...headers } };
    return refuseUpgrade(
      url.protocol === 'https:'
        ? httpsRequest(url, { ...options, agent: this.#secure }, onResponse)
        : httpRequest(url, { ...options, agent: this.#plain }, onResponse),
    );
  }

  close(): void {
    this.#closed = true;
    this.#plain.destroy();
    this.#secure.destroy();
  }
}

/** Takes the certificates of the moment for each connection, and resumes no session that others began. */
function freshTlsAgent(tlsNow: () => ClientTls): Agent {
  const agent = outboundAgent('https:', { ...AGENT_OPTIONS, maxCachedSessions: 0 });
  const connect = agent.createConnection.bind(agent);
  agent.createConnection = (options) => {
    const { ca: caPem, cert: certPem, key: keyPem, minVersion = 'TLSv1.2', rejectUnauthorized } = tlsNow();
    const tls = tlsClientOptions({ caPem, certPem, keyPem, skipVerify: rejectUnauthorized === false });
    return connect({ ...options, ...tls, minVersion } as typeof options);
  };
  return agent;
}
