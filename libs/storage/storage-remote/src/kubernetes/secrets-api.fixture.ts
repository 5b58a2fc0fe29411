import { createServer } from 'node:http';
import type { IncomingMessage, Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { SecretObject } from './head-object.codec.ts';

/** How Kubernetes refuses a request. */
export interface Refusal {
  readonly code: number;
  readonly reason: string;
}

const refusal = (code: number, reason: string): Refusal => ({ code, reason });

/** Keeps the Secrets of a namespace and compares their versions as Kubernetes does. */
export class SecretsApi {
  /** Asked before an object is made. */
  refuses: (name: string) => Refusal | undefined = () => undefined;
  readonly #objects = new Map<string, SecretObject>();
  readonly #server: Server;
  #version = 0;

  constructor() {
    this.#server = createServer((request, response) => {
      void text(request).then((body) => {
        const answer = this.#answer(request, body);
        response.writeHead('reason' in answer ? answer.code : 200, { 'content-type': 'application/json' });
        response.end(JSON.stringify(answer));
      });
    });
    // In a process that stalls, the server would close an idle connection just as the client reuses it.
    this.#server.keepAliveTimeout = 0;
  }

  async open(): Promise<string> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve));
    return `http://127.0.0.1:${String((this.#server.address() as AddressInfo).port)}`;
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  #answer({ method, url = '' }: IncomingMessage, body: string): Refusal | object {
    const name = /secrets\/([^?]+)/.exec(url)?.[1];
    if (method === 'GET' && name === undefined) return { items: [...this.#objects.values()], metadata: {} };
    const sent = method === 'POST' || method === 'PUT' ? (JSON.parse(body) as SecretObject) : undefined;
    const found = this.#objects.get(name ?? sent?.metadata.name ?? '');
    if (method === 'POST' && sent)
      return this.refuses(sent.metadata.name) ?? (found ? refusal(409, 'AlreadyExists') : this.#put(sent));
    if (!found) return refusal(404, 'NotFound');
    if (!sent) return method === 'GET' ? found : refusal(405, 'MethodNotAllowed');
    return sent.metadata.resourceVersion === found.metadata.resourceVersion
      ? this.#put(sent)
      : refusal(409, 'Conflict');
  }

  #put(object: SecretObject): SecretObject {
    const metadata = { ...object.metadata, resourceVersion: String(++this.#version) };
    const stored = { ...object, metadata };
    this.#objects.set(metadata.name, stored);
    return stored;
  }

  /** @returns what brings the objects back to how they are now, but for those that `stays` names */
  backup(): (stays?: (name: string) => boolean) => void {
    const saved = [...this.#objects.values()];
    return (stays = () => false) => {
      for (const name of this.#objects.keys()) if (!stays(name)) this.#objects.delete(name);
      for (const object of saved) if (!stays(object.metadata.name)) this.#put(object);
    };
  }
}
