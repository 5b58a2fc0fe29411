import type { ApiClient } from '@coffer/api-client';
import type { OldMount } from '../translate/mount.ts';

type Data = Readonly<Record<string, unknown>>;
interface MountHere {
  readonly type: string;
  readonly accessor: string;
  readonly options: Readonly<Record<string, string>> | null;
}

const read = async (client: ApiClient, path: string): Promise<Data> =>
  (await client.send({ method: 'GET', path }))?.data ?? {};

/** What the server has already, as far as an import has to know before it begins. */
export class Here {
  readonly #mounts: Readonly<Record<OldMount['table'], Readonly<Record<string, MountHere>>>>;
  readonly #catalog: Data;
  /** Parts that came along as a whole, by the time. */
  readonly #parts: Data;

  private constructor(mounts: Data, auth: Data, catalog: Data, parts: Data) {
    this.#mounts = { mounts, auth } as Readonly<Record<OldMount['table'], Readonly<Record<string, MountHere>>>>;
    this.#catalog = catalog;
    this.#parts = parts;
  }

  /** @param source the id of the cluster that the data is from @throws ApiError, ConnectionError */
  static async ask(client: ApiClient, source: string): Promise<Here> {
    const { parts = {} } = await read(client, `sys/import/${source}`);
    const catalog = await read(client, 'sys/plugins/catalog');
    return new Here(await read(client, 'sys/mounts'), await read(client, 'sys/auth'), catalog, parts as Data);
  }

  /** The same for a namespace. @param client undefined where it is not there yet @throws ApiError, ConnectionError */
  async within(client: ApiClient | undefined): Promise<Here> {
    const [mounts, auth] = client ? [await read(client, 'sys/mounts'), await read(client, 'sys/auth')] : [{}, {}];
    return new Here(mounts, auth, this.#catalog, this.#parts);
  }

  mountAt({ table, path }: OldMount): MountHere | undefined {
    return this.#mounts[table][path];
  }

  /** Whether the server has engines of a type. */
  knows(table: OldMount['table'], type: string): boolean {
    const names = this.#catalog[table === 'auth' ? 'auth' : 'secret'];
    return Array.isArray(names) && names.includes(type);
  }

  /** When a part came along, in RFC 3339. */
  cameAt(part: string): string | undefined {
    const time = this.#parts[part];
    return typeof time === 'string' ? time : undefined;
  }
}
