/* The parts of `mongodb` below `MongoClient`, which ship without types. That is why its version is pinned. */

declare module 'mongodb/lib/cmap/connect.js' {
  import type { Socket } from 'node:net';
  import type { Document, MongoDBNamespace } from 'mongodb';

  export interface LibraryConnection {
    readonly closed: boolean;
    command(namespace: MongoDBNamespace, command: Document, options?: object): Promise<Document>;
    destroy(): void;
  }

  export function makeConnection(options: object, socket: Socket): LibraryConnection;
  /** Sends `hello`, and logs in if the options have credentials. */
  export function performInitialHandshake(connection: LibraryConnection, options: object): Promise<void>;
}

declare module 'mongodb/lib/connection_string.js' {
  /** Checks that the hosts are in the domain of `srvHost`, and adds the TXT record's settings to `options`. */
  export function resolveSRVRecord(options: object): Promise<readonly { host: string; port: number }[]>;
}

declare module 'mongodb/lib/mongo_client_auth_providers.js' {
  export const MongoClientAuthProviders: new () => object;
}

declare module 'mongodb/lib/utils.js' {
  import type { MongoDBNamespace } from 'mongodb';

  export function ns(name: string): MongoDBNamespace;
}
