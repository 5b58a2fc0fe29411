/* A rotation that would lock out another user of its account now fails. The API shows only the text of addresses. */
import { canonicalHost } from '@coffer/sdk';
import type { JsonObject } from '@coffer/sdk';
import { pathsOf } from '../stored-namespaces.ts';
import type { StoredNamespace } from '../stored-namespaces.ts';
import { objectsAt, textsOf } from './change.ts';
import type { Change, Finding, Source } from './change.ts';

interface Use {
  readonly path: string;
  /** Equal for uses of one account. */
  readonly account: string;
  readonly isRotated: boolean;
}

const textOf = (field: unknown): string => (typeof field === 'string' ? field : '');

const isScheduled = (config: JsonObject): boolean =>
  Boolean(config.rotation_period || config.rotation_schedule) && !config.disable_automated_rotation;

/** Returns the host and port of a URL or a MySQL data source, or else the whole text. */
function serverIn(url: string): string {
  const [, host, port = ''] = /^(?:.*@(?:tcp\()?|\w+:\/\/)(\[[^\]]+\]|[^:/?),]+)(?::(\d+))?/.exec(url) ?? [];
  return host === undefined ? url : `${canonicalHost(host)}:${port}`;
}

async function* databaseUses({ engines }: StoredNamespace, { reader }: Source): AsyncIterable<Use> {
  for (const mount of pathsOf(engines, 'database')) {
    const servers = new Map<string, string>();
    for await (const [path, connection] of objectsAt(reader, `${mount}config/`)) {
      const { connection_url: url, host, port, username } = (connection.connection_details ?? {}) as JsonObject;
      const server = host ? `${canonicalHost(textOf(host))}:${String(port)}` : serverIn(textOf(url));
      if (server === '') continue;
      servers.set(path, server);
      if (username) yield { path, account: `${server} ${textOf(username)}`, isRotated: isScheduled(connection) };
    }
    for await (const [path, role] of objectsAt(reader, `${mount}static-roles/`)) {
      const server = servers.get(`${mount}config/${textOf(role.db_name)}`);
      if (server !== undefined) yield { path, account: `${server} ${textOf(role.username)}`, isRotated: true };
    }
  }
}

async function* directoryUses({ engines, authMethods }: StoredNamespace, { reader }: Source): AsyncIterable<Use> {
  const configs = [
    ...pathsOf([...engines, ...authMethods], 'ldap').map((mount) => ({ mount, path: `${mount}config` })),
    ...pathsOf(authMethods, 'kerberos').map((mount) => ({ mount, path: `${mount}config/ldap` })),
  ];
  for (const { mount, path } of configs) {
    const config = (await reader.readOptional(path)) ?? {};
    const accountOf = (dn: string): string => `${serverIn(textOf(config.url))} ${dn.toLowerCase().replaceAll(' ', '')}`;
    const likelyDn = (name: string): string => `${textOf(config.userattr)}=${name},${textOf(config.userdn)}`;
    if (config.binddn) yield { path, account: accountOf(textOf(config.binddn)), isRotated: isScheduled(config) };
    if (!pathsOf(engines, 'ldap').includes(mount)) continue;
    for await (const [rolePath, { dn, username }] of objectsAt(reader, `${mount}static-role/`))
      yield { path: rolePath, account: accountOf(textOf(dn) || likelyDn(textOf(username))), isRotated: true };
    for await (const [libraryPath, library] of objectsAt(reader, `${mount}library/`))
      for (const name of textsOf(library.service_account_names))
        yield { path: libraryPath, account: accountOf(likelyDn(name)), isRotated: true };
  }
}

async function* accessKeyUses({ engines, authMethods }: StoredNamespace, { reader }: Source): AsyncIterable<Use> {
  const paths = [
    ...pathsOf(engines, 'aws').map((mount) => `${mount}config/root`),
    ...pathsOf(authMethods, 'aws').map((mount) => `${mount}config/client`),
  ];
  for (const path of paths) {
    const config = await reader.readOptional(path);
    if (config?.access_key) yield { path, account: textOf(config.access_key), isRotated: isScheduled(config) };
  }
}

async function* findSharedAccounts(namespace: StoredNamespace, source: Source): AsyncIterable<Finding> {
  for (const usesIn of [databaseUses, directoryUses, accessKeyUses]) {
    const byAccount = Map.groupBy(await Array.fromAsync(usesIn(namespace, source)), ({ account }) => account);
    for (const uses of byAccount.values())
      for (const use of uses) {
        const other = uses.find((each) => each !== use);
        if (use.isRotated && other) yield { path: use.path, detail: `also used by ${other.path}` };
      }
  }
}

export const SHARED_ACCOUNT_CHANGES: readonly Change[] = [
  {
    code: 'shared-account',
    needsAction: true,
    change: 'The credential is no longer rotated, because that would lock out another user of its account',
    remedy: 'Give each its own account, or delete all but one',
    find: findSharedAccounts,
  },
];
