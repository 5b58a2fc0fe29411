import type { ReportedVersions } from '../response/reported-version.ts';
import { decodeNamespaceHeader, isNowhere, namespacePathOf } from '@coffer/core-router';
import type { Located, Namespaces } from '@coffer/core-api';
import { whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { ROOT_NAMESPACE, RequestError, badRequest } from '@coffer/sdk';
import type { Exchange } from '../exchange.ts';
import type { Redaction } from '../response/redaction.ts';
import { headerText, tokenOf } from '../request/request-headers.ts';

/** What a listener hides, confines and limits. */
export interface ListenerRules {
  readonly redacts?: readonly Redaction[];
  /** Requests are served in this namespace or below it. Ends with a slash. */
  readonly chrootNamespace?: string;
  readonly tokenBytesMax?: number;
  /** Replaces the version in status responses. */
  readonly reportedVersion?: ReportedVersions;
  readonly hidesReplicationStatus?: boolean;
}

/** What load balancers and clients ask of a node, whether or not it is sealed and has the namespace. */
const STATUS_PATHS: ReadonlySet<string> = new Set(['sys/health', 'sys/seal-status', 'sys/leader']);
/** Served in every namespace, but about the whole cluster. */
const HA_STATUS = /^sys\/ha-status\/?$/;
const REPLICATION_STATUS = /^sys\/replication\/(?:dr\/|performance\/)?status\/?$/;

/**
 * The namespace and path of a request, as its listener allows them.
 *
 * @throws RequestError `bad-request` for a token that is too long; `not-found` for a hidden path; `sealed`
 */
export function locateWithin(
  { chrootNamespace, tokenBytesMax, hidesReplicationStatus }: ListenerRules,
  namespaces: Namespaces,
  { headers }: Pick<Exchange, 'headers'>,
  path: string,
): MaybePromise<Located> {
  if (tokenBytesMax !== undefined && (tokenOf(headers)?.length ?? 0) > tokenBytesMax)
    throw badRequest(`authentication token exceeds maximum allowed header size of ${String(tokenBytesMax)} bytes`);
  const header = decodeNamespaceHeader(headerText(headers['x-vault-namespace']) ?? '');
  const found =
    chrootNamespace === undefined
      ? namespaces.resolve(header, path)
      : locateInChroot(namespaces, chrootNamespace + namespacePathOf(header), path);
  return whenReady(found, (located) => {
    if (hidesReplicationStatus && REPLICATION_STATUS.test(pathWithin(located))) throw new RequestError('not-found');
    return located;
  });
}

/** Until its namespace is found, as during a restore, a path may still begin with the names of namespaces. */
const pathWithin = ({ namespace, path }: Located): string =>
  isNowhere(namespace) ? path.replace(/^.*?\/(?=sys\/)/, '') : path;

async function locateInChroot(namespaces: Namespaces, named: string, path: string): Promise<Located> {
  if (STATUS_PATHS.has(path)) return { namespace: ROOT_NAMESPACE, path };
  const place = await namespaces.resolve(named, path);
  // A sealed node knows no namespaces, and would serve `sys/init` and `sys/unseal` as the root's.
  if (place.namespace.id === ROOT_NAMESPACE.id) throw new RequestError('sealed');
  if (HA_STATUS.test(pathWithin(place))) throw new RequestError('unsupported-path');
  return place;
}
