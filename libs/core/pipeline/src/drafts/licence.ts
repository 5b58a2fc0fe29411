import { isPromise } from '@coffer/kernel';
import { needsSudo, readDataFormat } from '@coffer/core-api';
import type { Route, TokenEntry } from '@coffer/core-api';
import { NEVER_ABORTED } from '@coffer/sdk';
import type { Draftable, PathDeclaration, Request } from '@coffer/sdk';
import { HELD_BYTES_MAX, callerBasis, sizeOfToken } from '../caller-basis.ts';
import type { Basis } from '../change-table.ts';
import { heldBytes } from '../held-bytes.ts';
import type { CoreServices } from '../node-status.ts';
import type { Answered, Rendered } from '../outcome.ts';
import type { Run } from '../run.ts';
import type { DraftTerms } from './drafter.ts';

/** Where a caller may write whatever he likes. Both are paths within the namespace, and end with a slash. */
interface Scope {
  /** What stands before the parameter that takes the rest of the path. */
  readonly base: string;
  /** The base, or a folder below it. */
  readonly folder: string;
}

/**
 * A write went the whole way, and met nothing unusual. While the basis holds, other threads may draft more writes with
 * the same headers, from the same address, into the same folder.
 */
export interface Licence extends Scope {
  readonly services: CoreServices;
  /** The first write, without its body. */
  readonly request: Request;
  readonly route: Route;
  readonly token: TokenEntry;
  readonly reads: Draftable['reads'];
  /** Those of the first answer. */
  readonly headers: Rendered['headers'];
  readonly terms: DraftTerms;
  readonly basis: Basis;
  /** About what it takes of the memory. */
  readonly bytes: number;
}

/** The answer to a write whose handler can run in other threads. */
export interface Licensable extends Rendered {
  /** Makes the licence, for who has threads. Undefined: writes like this one go the whole way. */
  readonly makeLicence: () => Licence | undefined;
}

/** What one takes beside its token and its headers, in bytes. */
const OVERHEAD_BYTES = 4000;
/** Folders that are tried, from the base down: each try may look at all rules. */
const FOLDERS_MAX = 4;
const NO_DATA = Object.freeze(Object.create(null) as Request['data']);

/** @param since `ChangeTable.now`, before anything was read for the request */
export function licenceOf(run: Run, since: bigint, outcome: Answered, rendered: Rendered): Licence | undefined {
  const { services, request, route, path, declared, token } = run;
  if (!services || !route || !path || !token || !declared?.draft || !isUsual(run, services, outcome)) return undefined;
  const basis = callerBasis(run, since);
  // The node may have been sealed since.
  if (!basis || !services.answers.holds(basis)) return undefined;
  const { entry, storagePrefix } = route.mount;
  const rest = restOf(route, path);
  const key = services.barrier.lendKey(storagePrefix);
  if (!key || !rest) return undefined;
  const scope = scopeOf(run, route.mount.prefix + rest.literals);
  const bytes =
    heldBytes([request.headers, request.path, entry.options], HELD_BYTES_MAX) + sizeOfToken(token) + OVERHEAD_BYTES;
  if (!scope || bytes > HELD_BYTES_MAX) return undefined;
  const records = services.records.open();
  const dataFormat = readDataFormat(services.barrier);
  if (!records || isPromise(dataFormat)) return undefined;
  const terms: DraftTerms = {
    module: declared.draft.module,
    fields: path.fields,
    arbitraryFields: path.arbitraryFields ?? false,
    restName: rest.name,
    mountType: entry.type,
    storagePrefix,
    options: entry.options,
    dataFormat,
    caller: { displayName: token.displayName, entityId: token.entityId },
    status: rendered.status,
    key,
    records,
  };
  const { reads } = declared.draft;
  // What is of the first write's connection alone stays behind.
  const connection = { remoteAddress: request.connection.remoteAddress, remotePort: 0 };
  const first = { ...request, data: NO_DATA, rawBody: undefined, connection, signal: NEVER_ABORTED };
  return { ...scope, services, request: first, route, token, reads, headers: rendered.headers, terms, basis, bytes };
}

/** Whether nothing was done for it but to judge it, run its handler and commit. */
function isUsual(run: Run, { audit, quotas }: CoreServices, { warnings }: Answered): boolean {
  const { request, path, receipt } = run;
  if (audit.enabled || quotas.limitsRequests || receipt || warnings.length > 0) return false;
  if (request.operation !== 'update' || request.headers['x-vault-mfa'] !== undefined) return false;
  return path !== undefined && !path.unauthenticated && !needsSudo(path, 'create');
}

/** Literal segments, and a parameter that takes all behind them. */
const REST_PATTERN = /^((?:[^:/]+\/)*):(\w+)[*+]$/;

/** Undefined unless the router leads all paths that begin with the literals here, and spells none of them anew. */
function restOf({ mount }: Route, path: PathDeclaration<unknown>): { literals: string; name: string } | undefined {
  const [, literals = '', name] = REST_PATTERN.exec(path.pattern) ?? [];
  // Literals beat parameters: only patterns with the same ones could win.
  const hasRival = mount.type.paths.some(({ pattern }) => pattern !== path.pattern && pattern.startsWith(literals));
  return name === undefined || hasRival || path.fields[name]?.spelling ? undefined : { literals, name };
}

/** The widest folder around the request's path. Threads run no handler outside of it, so their times tell nothing. */
function scopeOf({ request: { namespace, path }, acl }: Run, base: string): Scope | undefined {
  if (!path.startsWith(base)) return undefined;
  for (let end = base.length, tries = 0; end > 0 && tries < FOLDERS_MAX; end = path.indexOf('/', end) + 1, tries++) {
    const folder = path.slice(0, end);
    if (acl?.grantsEachWriteBelow(namespace, folder)) return { base, folder };
  }
  return undefined;
}
