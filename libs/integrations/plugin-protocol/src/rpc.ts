/** Declares, calls and serves gRPC methods, over Unix sockets with mutual TLS. */
import type { Message, Received, Sent } from '@coffer/protobuf';
import { Client, Metadata, Server, ServerCredentials, credentials, status } from '@grpc/grpc-js';
import type { ClientDuplexStream, ClientReadableStream, MethodDefinition } from '@grpc/grpc-js';
import type { ServerDuplexStream, handleUnaryCall } from '@grpc/grpc-js';
import type { MaybePromise } from '@coffer/kernel';
import type { TlsPeers } from './tls-identity.ts';

type AnyMessage = Message<unknown, never>;
type Declaration = readonly [request: AnyMessage, response: AnyMessage, streams?: 'response' | 'both'];

export interface Method<I extends AnyMessage = AnyMessage, O extends AnyMessage = AnyMessage> {
  readonly path: string;
  readonly request: I;
  readonly response: O;
  readonly streams: Declaration[2];
}

type Service = Readonly<Record<string, Method>>;

export function service<const D extends Readonly<Record<string, Declaration>>>(
  name: string,
  methods: D,
): { readonly [N in keyof D]: Method<D[N][0], D[N][1]> } {
  const declared = Object.entries(methods).map(([method, [request, response, streams]]) => [
    method,
    { path: `/${name}/${method}`, request, response, streams },
  ]);
  return Object.fromEntries(declared) as { readonly [N in keyof D]: Method<D[N][0], D[N][1]> };
}

/** gRPC's default of 4 MiB is less than a request may have. The bound keeps a peer from filling the memory. */
const MESSAGE_BYTES_MAX = 64 * 1024 * 1024;

const OPTIONS = {
  'grpc.max_receive_message_length': MESSAGE_BYTES_MAX,
  'grpc.max_send_message_length': MESSAGE_BYTES_MAX,
  'grpc.enable_channelz': 0,
};

/** A call that ended with another status than OK. */
export class RpcError extends Error {
  override readonly name = 'RpcError';
  readonly code: status;

  constructor(code: status, message: string) {
    super(message);
    this.code = code;
  }

  get isUnimplemented(): boolean {
    return this.code === status.UNIMPLEMENTED;
  }

  /** The connection failed or broke: the call may or may not have run. */
  get isUnavailable(): boolean {
    return this.code === status.UNAVAILABLE || this.code === status.CANCELLED;
  }
}

export interface CallOptions {
  /** Cancels the call. */
  readonly signal: AbortSignal;
  readonly metadata?: Readonly<Record<string, string>>;
}

/** A connection to the socket of a peer. No call is ever retried. */
export class RpcClient {
  readonly #client: Client;
  /** Each ends a call in flight. */
  readonly #pending = new Set<(reason: Error) => void>();

  readonly #streams: { cancel(): void }[] = [];

  constructor(socket: string, { own, peerCertificate }: TlsPeers) {
    const tls = credentials.createSsl(Buffer.from(peerCertificate), Buffer.from(own.key), Buffer.from(own.certificate));
    this.#client = new Client(`unix://${socket}`, tls, {
      ...OPTIONS,
      'grpc.ssl_target_name_override': 'localhost',
      'grpc.default_authority': 'localhost',
      'grpc.enable_http_proxy': 0,
      'grpc.enable_retries': 0,
      'grpc.use_local_subchannel_pool': 1,
    });
  }

  /** @throws RpcError; the reason of the signal */
  call<M extends Method>(
    { path, request, response }: M,
    value: Sent<M['request']>,
    { signal, metadata = {} }: CallOptions,
  ): Promise<Received<M['response']>> {
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const headers = new Metadata();
      for (const [name, text] of Object.entries(metadata)) headers.set(name, text);
      const end = (reason: Error): void => {
        forget();
        reject(reason);
        call.cancel();
      };
      const cancel = (): void => end(signal.reason as Error);
      const forget = (): void => {
        this.#pending.delete(end);
        signal.removeEventListener('abort', cancel);
      };
      const call = this.#client.makeUnaryRequest(
        path,
        request.encode,
        response.decode,
        value,
        headers,
        (error, reply) => {
          forget();
          if (error) reject(new RpcError(error.code, error.details));
          else resolve(reply as Received<M['response']>);
        },
      );
      this.#pending.add(end);
      signal.addEventListener('abort', cancel, { once: true });
    });
  }

  /** The caller has to listen for `error`, as for the next. */
  read<I extends AnyMessage, O extends AnyMessage>(
    method: Method<I, O>,
    value: Sent<I>,
  ): ClientReadableStream<unknown> {
    const stream = this.#client.makeServerStreamRequest(
      method.path,
      method.request.encode,
      method.response.decode,
      value,
    );
    this.#streams.push(stream);
    return stream;
  }

  stream<I extends AnyMessage>({ path, request, response }: Method<I>): ClientDuplexStream<Sent<I>, unknown> {
    const stream = this.#client.makeBidiStreamRequest(path, request.encode, response.decode);
    this.#streams.push(stream);
    return stream;
  }

  /** Fails the calls in flight: the library does not always notice that its peer has died. */
  close(): void {
    for (const end of this.#pending) end(new RpcError(status.UNAVAILABLE, 'the connection was closed'));
    for (const stream of this.#streams) stream.cancel();
    this.#client.close();
  }
}

/** A call that is being served. */
export interface ServedCall {
  /** Emitted when the caller gives up, and also after the response. */
  once(event: 'cancelled', listener: () => void): unknown;
}

/** What is thrown becomes the status of the call. */
export type Handlers<S extends Service> = {
  readonly [N in keyof S]: (
    request: Received<S[N]['request']>,
    metadata: Metadata,
    call: ServedCall,
  ) => MaybePromise<Sent<S[N]['response']>>;
};

/** Serves methods to the one peer whose certificate it is given. */
export class RpcServer {
  readonly #server = new Server(OPTIONS);

  add<S extends Service>(methods: S, handlers: Handlers<S>): void {
    for (const [name, method] of Object.entries(methods)) {
      const handler = handlers[name] as (request: unknown, metadata: Metadata, call: ServedCall) => unknown;
      const unary: handleUnaryCall<unknown, unknown> = (call, respond) => {
        new Promise((resolve) => resolve(handler(call.request, call.metadata, call))).then(
          (reply) => respond(null, reply),
          (error: unknown) => respond(statusOf(error)),
        );
      };
      this.#server.addService({ [name]: definitionOf(method) }, { [name]: unary });
    }
  }

  /** Serves a stream in both directions by only reading it. @param ended called when the caller is gone */
  addStream<M extends Method>(method: M, received: (message: Received<M['request']>) => void, ended: () => void): void {
    const stream = (call: ServerDuplexStream<unknown, unknown>): void =>
      void call.on('data', received).once('cancelled', ended);
    this.#server.addService({ stream: definitionOf(method) }, { stream });
  }

  /** @throws Error where the socket cannot be created */
  listen(socket: string, { own, peerCertificate }: TlsPeers): Promise<void> {
    const pair = { private_key: Buffer.from(own.key), cert_chain: Buffer.from(own.certificate) };
    const tls = ServerCredentials.createSsl(Buffer.from(peerCertificate), [pair], true);
    return new Promise((resolve, reject) => {
      this.#server.bindAsync(`unix://${socket}`, tls, (error) => (error ? reject(error) : resolve()));
    });
  }

  /** Also cuts off the calls in flight. */
  close(): void {
    this.#server.forceShutdown();
  }
}

const statusOf = (error: unknown): { readonly code: status; readonly details: string } => ({
  code: error instanceof RpcError ? error.code : status.UNKNOWN,
  details: error instanceof Error ? error.message : 'unknown error',
});

const definitionOf = ({ path, request, response, streams }: Method): MethodDefinition<unknown, unknown> => ({
  path,
  requestStream: streams === 'both',
  responseStream: streams !== undefined,
  requestSerialize: (value) => request.encode(value as never),
  requestDeserialize: request.decode,
  responseSerialize: (value) => response.encode(value as never),
  responseDeserialize: response.decode,
});
