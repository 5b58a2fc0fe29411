import { createReadStream, createWriteStream, readFileSync, readdirSync, rmSync, statSync } from 'node:fs';
import * as http from 'node:http';
import type { ClientRequest, IncomingMessage, RequestOptions } from 'node:http';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { heldBytes, isUntrustedCertificate, messageOf, onceForEach, readPemFile, refuseUpgrade } from '@coffer/kernel';
import { DIRECT, USER_AGENT, outboundAgent, proxyFromEnvironment, tlsClientOptions } from '@coffer/outbound';
import type { ProxySettings, TlsClientSettings } from '@coffer/outbound';
import { ConnectionError } from './api-error.ts';
import type { ApiRequest, ClientSettings, RawAnswer } from './client.ts';

/** Loaded when first used: TLS takes a third of the time in which a command is done. */
const protocolOf = (secure: boolean): Pick<typeof http, 'request'> =>
  secure ? process.getBuiltinModule('node:https') : http;

/** By their proxy settings, then by protocol and options. They keep connections for the next request. */
const agentsOf = onceForEach<ProxySettings, Map<string, http.Agent>>(() => new Map());
let processProxy: ProxySettings | undefined;

/**
 * Sends a request once, without following and without trying again.
 *
 * @throws ConnectionError if no whole answer came in time; system errors if a file of the request or of TLS is missing
 */
export async function transmit(
  settings: ClientSettings,
  request: ApiRequest,
  url: string,
  headers: Record<string, string | string[]>,
): Promise<RawAnswer> {
  const target = new URL(url);
  const secure = target.protocol === 'https:';
  const payload = request.body === undefined ? undefined : Buffer.from(JSON.stringify(request.body));
  const length = request.bodyFile === undefined ? payload?.length : statSync(request.bodyFile).size;
  const options: RequestOptions = {
    method: request.method,
    headers: {
      'User-Agent': USER_AGENT,
      ...headers,
      ...(length === undefined ? {} : { 'Content-Length': String(length) }),
      ...closing(settings),
    },
    ...connectionOptions(settings, secure),
  };
  const outgoing = protocolOf(secure).request(target, options);
  const limit = limitTime(outgoing, request, patience(settings.timeoutMs, request.timeoutMsMin));
  try {
    const [response] = await Promise.all([responseTo(outgoing), sendBody(outgoing, request, payload)]);
    return await receive(response, request, settings);
  } catch (error) {
    outgoing.destroy();
    if (isOwnFile(error)) throw error;
    // Where the answer has begun, its stream tells only that it broke off.
    const cause = limit.exceeded() ?? error;
    throw new ConnectionError(connectionText(request.method, url, cause), { cause });
  } finally {
    limit.stop();
  }
}

/** Node would hand a connection to the next request that waits for one, even without keep-alive. */
const closing = ({ disableKeepAlive }: ClientSettings): http.OutgoingHttpHeaders =>
  disableKeepAlive ? { Connection: 'close' } : {};

/** What a connection to the server needs, whatever is sent. */
export function connectionOptions(settings: ClientSettings, secure: boolean): RequestOptions {
  const tls = secure ? tlsSettings(settings) : undefined;
  return {
    agent: agentFor(settings, tls),
    ...(tls && (tlsClientOptions(tls) as RequestOptions)),
    ...(settings.address.startsWith('unix://') ? { socketPath: settings.address.slice('unix://'.length) } : {}),
  };
}

/**
 * Sends a request as it is, for programs that pass on requests of others, and gives the answer as it comes in.
 *
 * @throws ConnectionError if there is none, or if the server is silent for too long
 */
export async function openRequest(
  settings: ClientSettings,
  target: URL,
  request: {
    readonly method: string;
    readonly headers: http.OutgoingHttpHeaders;
    readonly body: Buffer;
    readonly signal?: AbortSignal | undefined;
  },
): Promise<IncomingMessage> {
  const secure = target.protocol === 'https:';
  const { method, headers, body, signal } = request;
  const outgoing = protocolOf(secure).request(target, {
    method,
    headers: { ...headers, ...closing(settings) },
    signal,
    ...connectionOptions(settings, secure),
  });
  outgoing.setTimeout(settings.timeoutMs, () => void outgoing.destroy(new Error('context deadline exceeded')));
  const answer = responseTo(outgoing);
  outgoing.end(body);
  try {
    return await answer;
  } catch (error) {
    if (isOwnFile(error)) throw error;
    throw new ConnectionError(connectionText(method, target.href, error), { cause: error });
  }
}

/** @param tls undefined for plain HTTP */
function agentFor(settings: ClientSettings, tls: TlsClientSettings | undefined): http.Agent {
  const { proxy = (processProxy ??= proxyFromEnvironment()), disableKeepAlive, connectionsMax } = settings;
  const options = {
    keepAlive: !disableKeepAlive,
    ...(connectionsMax ? { maxSockets: connectionsMax } : {}),
    // As in Vault, the CA for the server also counts for an https:// proxy.
    proxyCaPem: proxy === DIRECT ? undefined : tls?.caPem,
  };
  const protocol = tls ? 'https:' : 'http:';
  const agents = agentsOf(proxy);
  const key = JSON.stringify([protocol, options]);
  const kept = agents.get(key) ?? outboundAgent(protocol, { ...options, proxy });
  agents.set(key, kept);
  return kept;
}

function responseTo(outgoing: ClientRequest): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    refuseUpgrade(outgoing).once('response', resolve);
    outgoing.on('error', reject);
  });
}

async function sendBody(outgoing: ClientRequest, request: ApiRequest, payload: Buffer | undefined): Promise<void> {
  if (request.bodyFile === undefined) {
    outgoing.end(payload);
    return;
  }
  await pipeline(createReadStream(request.bodyFile), outgoing);
}

async function receive(response: IncomingMessage, request: ApiRequest, settings: ClientSettings): Promise<RawAnswer> {
  const status = response.statusCode ?? 0;
  if (request.answerFile !== undefined && status < 300) {
    await saveNew(response, request.answerFile);
    return { status, headers: response.headers, body: Buffer.alloc(0) };
  }
  if (request.onAnswer !== undefined && status < 300) {
    for await (const piece of response) request.onAnswer(piece as Buffer);
    return { status, headers: response.headers, body: Buffer.alloc(0) };
  }
  return { status, headers: response.headers, body: await collect(response, settings) };
}

/** The body of an answer. */
export async function collect(response: IncomingMessage, settings: ClientSettings): Promise<Buffer> {
  const { answerBytesMax: bytesMax = Number.POSITIVE_INFINITY, answerRoom } = settings;
  const chunks: Buffer[] = [];
  let held = 0;
  const place = answerRoom?.enter(response.socket.remoteAddress ?? '', () =>
    response.destroy(new Error('concurrent responses exceed the memory limit: try again')),
  );
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      const bytes = heldBytes(chunk);
      held += bytes;
      if (held > bytesMax) throw new TooLargeAnswer(bytesMax);
      chunks.push(chunk);
      place?.take(bytes);
    }
    return Buffer.concat(chunks);
  } finally {
    place?.leave();
  }
}

class TooLargeAnswer extends Error {
  constructor(bytesMax: number) {
    super(`expected a response of at most ${String(bytesMax)} bytes`);
  }
}

/** No link is followed, and nothing is written over. What came of an answer that broke off is removed. */
async function saveNew(response: IncomingMessage, path: string): Promise<void> {
  try {
    await pipeline(response, createWriteStream(path, { mode: 0o600, flags: 'wx' }));
  } catch (error) {
    if (!isOwnFile(error)) rmSync(path, { force: true });
    throw error;
  }
}

/** 0 waits for ever. */
const patience = (settingMs: number, leastMs = 0): number => (settingMs <= 0 ? 0 : Math.max(settingMs, leastMs));

interface TimeLimit {
  /** The failure, where the time was over. */
  readonly exceeded: () => Error | undefined;
  readonly stop: () => void;
}

/** A request takes so long at most, with its whole answer; one that moves a file is only never silent for so long. */
function limitTime(outgoing: ClientRequest, request: ApiRequest, timeoutMs: number): TimeLimit {
  let failure: Error | undefined;
  const exceeded = (): Error | undefined => failure;
  const expire = (): void => {
    failure = new Error(`context deadline exceeded (${String(timeoutMs)} ms)`);
    outgoing.destroy(failure);
  };
  if (timeoutMs <= 0) return { exceeded, stop: () => undefined };
  if (request.bodyFile !== undefined || request.answerFile !== undefined || request.onAnswer !== undefined) {
    outgoing.setTimeout(timeoutMs, expire);
    return { exceeded, stop: () => void outgoing.setTimeout(0) };
  }
  const timer = setTimeout(expire, timeoutMs);
  return { exceeded, stop: () => clearTimeout(timer) };
}

function tlsSettings(settings: ClientSettings): TlsClientSettings {
  const { caCertPem, caCertFile, caPath, clientCertFile, clientKeyFile, tlsServerName, skipVerify } = settings;
  return {
    caPem: caCertPem ?? (caCertFile ? readPemFile(caCertFile) : caPath ? folderOfPem(caPath) : undefined),
    certPem: clientCertFile && readPemFile(clientCertFile),
    keyPem: clientKeyFile && readPemFile(clientKeyFile),
    serverName: tlsServerName,
    skipVerify,
  };
}

/** Links are followed: a volume of Kubernetes has one to a folder, `..data`. */
function folderOfPem(folder: string): string[] {
  return (
    readdirSync(folder)
      .map((name) => join(folder, name))
      .filter((path) => !statSync(path).isDirectory())
      // Such a directory may hold other files too, such as certificates in DER.
      .filter((path) => holdsPem(readFileSync(path)))
      .map(readPemFile)
  );
}

const holdsPem = (bytes: Buffer): boolean =>
  bytes.includes('-----BEGIN ') || bytes.includes('-----BEGIN ', 0, 'utf16le');

/** What system errors tell; of whatever realm they are, since `instanceof` knows those of one only. */
interface Failure {
  readonly message?: string;
  readonly code?: string;
  readonly path?: string;
  readonly syscall?: string;
  readonly address?: string;
  readonly port?: number;
  readonly errors?: readonly unknown[];
}

const isFailure = (error: unknown): error is Failure => typeof error === 'object' && error !== null;

/** Whether a file of the caller could not be used; that is no fault of the connection. */
function isOwnFile(error: unknown): boolean {
  return isFailure(error) && error.path !== undefined && error.syscall !== 'connect';
}

/** Whether another attempt may end otherwise: not where the certificates do not fit, or the answer was too large. */
export function isRetriable(error: ConnectionError): boolean {
  const { cause } = error;
  const code = isFailure(cause) ? (cause.code ?? '') : '';
  return (
    cause !== undefined &&
    !(cause instanceof TooLargeAnswer) &&
    !/^ERR_(SSL|TLS|INVALID)|CERT|UNABLE_TO|EPROTO/.test(code)
  );
}

/** As Go's client says it. */
export function connectionText(method: string, url: string, error: unknown): string {
  const verb = method[0] + method.slice(1).toLowerCase();
  return `${verb} "${url}": ${reasonOf(error)}`;
}

/** Node tries all addresses of a name; the first failure tells as much as all. */
function firstOf(error: Failure): Failure {
  const [one] = error.errors ?? [];
  return isFailure(one) ? one : error;
}

/** Under `EPROTO`, OpenSSL's reason is only in the text. */
const isPlainHttp = ({ code, message = '' }: Failure): boolean =>
  code === 'ERR_SSL_WRONG_VERSION_NUMBER' ||
  code === 'ERR_SSL_PACKET_LENGTH_TOO_LONG' ||
  (code === 'EPROTO' && /wrong version number|packet length too long/.test(message));

/** @returns what is wrong with the server's address; undefined for other failures, and for those of a proxy */
export function connectionProblemOf({ cause }: ConnectionError): 'no-server' | 'no-tls' | undefined {
  if (!isFailure(cause)) return undefined;
  const first = firstOf(cause);
  if (first.syscall === 'proxyconnect') return undefined;
  if (isPlainHttp(first)) return 'no-tls';
  return first.code === 'ECONNREFUSED' || first.syscall === 'getaddrinfo' ? 'no-server' : undefined;
}

function reasonOf(error: unknown): string {
  if (!isFailure(error)) return String(error);
  const first = firstOf(error);
  const { code, address, port, message } = first;
  if (first.syscall === 'proxyconnect') return `proxyconnect tcp: ${message ?? ''}`;
  if (isUntrustedCertificate(code))
    return 'tls: failed to verify certificate: x509: certificate signed by unknown authority (give its CA in VAULT_CACERT or -ca-cert)';
  if (isPlainHttp(first)) return 'http: server gave HTTP response to HTTPS client';
  switch (code) {
    case 'ECONNREFUSED':
      return `dial tcp ${address ?? ''}${port === undefined ? '' : `:${String(port)}`}: connect: connection refused`;
    case 'EPROTO':
      return `tls: ${message ?? code}`;
    case 'ERR_STREAM_PREMATURE_CLOSE':
    case 'ECONNRESET':
      return 'the connection was closed before the response was complete';
    default:
      return messageOf(first);
  }
}
