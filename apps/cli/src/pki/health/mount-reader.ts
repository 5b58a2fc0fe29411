import { ApiError } from '@coffer/api-client';
import type { ApiClient } from '@coffer/api-client';
import { certificatesOf } from '@coffer/x509';
import type { Certificate } from '@coffer/x509';
import type { Finding } from './finding.ts';
import { textsIn } from '../../texts-in.ts';

export type Data = Readonly<Record<string, unknown>>;

/** A check cannot go on: its finding says why. */
export class Unreadable extends Error {
  override readonly name = 'Unreadable';
  readonly finding: Finding;

  constructor(finding: Finding) {
    super(finding.message);
    this.finding = finding;
  }
}

/** Reads what checks want to know of a PKI mount, each path once. */
export class MountReader {
  readonly mount: string;
  readonly #client: ApiClient;
  readonly #answers = new Map<string, Promise<Data | undefined>>();

  /** @param mount without slashes around it */
  constructor(client: ApiClient, mount: string) {
    this.#client = client;
    this.mount = mount;
  }

  /** Of a path below the mount, as findings name it. */
  endpoint(path: string): string {
    return `/${this.mount}/${path}`;
  }

  get tuneEndpoint(): string {
    return `/sys/mounts/${this.mount}/tune`;
  }

  /** @param path below the mount. @returns {} where nothing is there. @throws Unreadable, ApiError, ConnectionError */
  read(path: string): Promise<Data> {
    return this.#ask(this.endpoint(path), false);
  }

  tuning(): Promise<Data> {
    return this.#ask(this.tuneEndpoint, false);
  }

  /** @throws Unreadable, ApiError, ConnectionError */
  async names(path: string): Promise<readonly string[]> {
    const { keys } = await this.#ask(this.endpoint(path), true);
    return textsIn(keys);
  }

  /** All authorities by their ids. @throws Unreadable, ApiError, ConnectionError, X509Error */
  async issuers(): Promise<ReadonlyMap<string, Certificate>> {
    const found = new Map<string, Certificate>();
    for (const id of await this.names('issuers')) {
      const certificate = await this.certificate(`issuer/${id}/json`);
      if (certificate) found.set(id, certificate);
    }
    return found;
  }

  async certificate(path: string): Promise<Certificate | undefined> {
    const { certificate: pem } = await this.read(path);
    return typeof pem === 'string' ? certificatesOf(pem)[0] : undefined;
  }

  async #ask(endpoint: string, isList: boolean): Promise<Data> {
    const key = `${endpoint} ${String(isList)}`;
    const known = this.#answers.get(key) ?? this.#send(endpoint, isList);
    this.#answers.set(key, known);
    return (await known) ?? {};
  }

  async #send(endpoint: string, isList: boolean): Promise<Data | undefined> {
    const query = isList ? { query: { list: 'true' } } : {};
    try {
      return (await this.#client.send({ method: 'GET', path: endpoint, ...query }))?.data ?? undefined;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (error.status === 403) {
        const message = `The check needs to ${isList ? 'list' : 'read'} this, and the token may not.`;
        throw new Unreadable({ status: 'insufficient_permissions', endpoint, message });
      }
      if (error.has('unsupported-path', 'unsupported-operation')) {
        const message = 'This check needs an endpoint that the server does not have. The server version is too old.';
        throw new Unreadable({ status: 'invalid_version', endpoint, message });
      }
      if (error.isMissing) return undefined;
      throw error;
    }
  }
}
