import type { Operation } from '@coffer/sdk';
import type { Data, WholeNode } from './whole-node.fixture.ts';

interface Body {
  readonly data: Data;
  readonly auth: { readonly client_token: string };
}

/** A client of one namespace. A status of 300 or more is thrown, with the errors of the response. */
export class NamespaceClient {
  readonly #server: WholeNode;
  readonly #prefix: string;
  readonly #token: string;

  constructor(server: WholeNode, prefix = '', token = 'root') {
    this.#server = server;
    this.#prefix = prefix;
    this.#token = token;
  }

  async send(operation: Operation, path: string, data: Data = {}): Promise<Body> {
    const located = await this.#server.node.namespaces.resolve('', this.#prefix + path);
    const { status, body } = await this.#server.handle(located, this.#token, operation, data);
    const text = Buffer.from((body ?? '') as string).toString();
    if (status >= 300) throw new Error(`${String(status)} ${text}`);
    return JSON.parse(text || '{}') as Body;
  }

  write(path: string, data?: Data): Promise<Body> {
    return this.send('update', path, data);
  }

  async read(path: string): Promise<Data> {
    return (await this.send('read', path)).data;
  }

  /** Creates a namespace with mounts, whose types are given by their paths. */
  async child(name: string, mounts: Readonly<Record<string, string>>): Promise<NamespaceClient> {
    await this.write(`sys/namespaces/${name}`);
    const child = new NamespaceClient(this.#server, `${this.#prefix}${name}/`);
    for (const [path, type] of Object.entries(mounts))
      await child.write(path.startsWith('auth/') ? `sys/${path}` : `sys/mounts/${path}`, { type });
    return child;
  }

  /** Returns a client that may read and write only below a path. */
  async limitedTo(prefix: string): Promise<NamespaceClient> {
    const policy = JSON.stringify({ path: { [`${prefix}*`]: { capabilities: ['create', 'update', 'read'] } } });
    await this.write('sys/policies/acl/limited', { policy });
    const { auth } = await this.write('auth/token/create', { policies: ['limited'] });
    return new NamespaceClient(this.#server, this.#prefix, auth.client_token);
  }
}
