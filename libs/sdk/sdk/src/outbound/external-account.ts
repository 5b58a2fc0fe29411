/*
 * A rotation locks out everybody else who holds the credential. So engines declare the accounts that they use in other
 * systems, and the core rejects a write or rotation by which one record of a namespace would lock out another.
 */
import { parseUrl } from '@coffer/kernel';
import type { Singleton } from '../collection.ts';
import type { RequestContext } from '../context.ts';
import type { MountContext } from '../engine.ts';
import type { ReadableView } from '../storage-view.ts';
import type { LeaseServers } from './lease-servers.ts';

/** How a stored record uses an account in another system. */
export interface AccountUse {
  /** The API path of the record's object, below the mount. Errors and conditions name it. */
  readonly path: string;
  /** Two uses are of one account if they have an ID in common. IDs are neither stored nor shown. */
  readonly ids: readonly string[];
  /** Tells apart accounts that have an ID in common, but only if both uses have one. A list has one per account. */
  readonly qualifier?: string | readonly string[] | undefined;
  /** Whether the credential is rotated without a further request, or an unfinished rotation is about to replace it. */
  readonly isRotated: boolean;
  /** Of a configuration: its settings that decide the accounts of roles. They are read again when this changes. */
  readonly roleSettings?: string;
}

/** See `EngineType.externalAccounts`. */
export interface ExternalAccounts<E = unknown> {
  /** The storage keys of the records that use accounts. One that ends with `/` stands for all keys below it. */
  readonly keys: readonly string[];
  /** Reads only storage. @returns undefined if the record is missing, or uses no account */
  useOf(view: ReadableView, key: string): Promise<AccountUse | undefined>;
  /**
   * Finds a deleted or replaced configuration that needs an account to revoke its leases: see `FormerConfigs`.
   *
   * @param rotatedKey of the record that is rotated, if it is in this mount
   * @returns its API path below the mount
   */
  formerUser?(engine: E, isSame: (use: AccountUse) => boolean, rotatedKey?: string): Promise<string | undefined>;
}

/** Returns the keys at any depth below a prefix that ends with `/`. */
export async function keysBelow(view: ReadableView, prefix: string): Promise<readonly string[]> {
  // "0" is the character after "/".
  return view.keys({ from: prefix, to: `${prefix.slice(0, -1)}0` });
}

/** `EngineType.externalAccounts` of a mount whose only account is in its configuration. */
export function configAccount<C>(
  record: Pick<Singleton<C>, 'key' | 'get'>,
  useOf: (config: C) => AccountUse | undefined,
): ExternalAccounts {
  return {
    keys: [record.key],
    async useOf(view): Promise<AccountUse | undefined> {
      const config = await record.get(view);
      return config === undefined ? undefined : useOf(config);
    },
  };
}

/**
 * `ExternalAccounts.formerUser` of a mount with one configuration.
 *
 * @param key the configuration's storage key, which is also its API path
 */
export function formerConfigUser<C>(
  key: string,
  useOf: (config: C) => AccountUse | undefined,
): NonNullable<ExternalAccounts<{ readonly servers: LeaseServers<C> }>['formerUser']> {
  return async ({ servers }, isSame, rotatedKey) => {
    // The current configuration then has the same account, and revokes the leases itself.
    if (rotatedKey === key) return undefined;
    const found = await servers.copies.findNeeded((copy) => {
      const use = useOf(copy);
      return use !== undefined && isSame(use);
    });
    return found === undefined ? undefined : key;
  };
}

/** What a request or task is about to do with the account of a record. */
export type AccountClaim =
  | { readonly action: 'write' | 'take-over'; readonly key: string; readonly use: AccountUse }
  | { readonly action: 'rotate'; readonly key: string; readonly moreIds?: readonly string[] | undefined };

/** A configuration's path declares it: `operator import` sends it with credentials that nobody may know. */
export const IMPORT_HEADER = 'x-coffer-import-run';

/**
 * Call it in each request that stores a record of `ExternalAccounts.keys`, before the account is changed. What is
 * stored already stays writable, and an import keeps what its source has: the condition `shared-account` reports both.
 *
 * @throws RequestError `bad-request` if another record uses the account, and one of the two is rotated
 */
export async function claimAccount(context: RequestContext, key: string, use: AccountUse | undefined): Promise<void> {
  if (use && !(IMPORT_HEADER in context.request.headers)) await context.claim?.({ action: 'write', key, use });
}

/** As `claimAccount`, for a role, whose creation changes the credential. @throws RequestError `bad-request` */
export async function claimTakeover(context: RequestContext, key: string, use: AccountUse | undefined): Promise<void> {
  if (use) await context.claim?.({ action: 'take-over', key, use });
}

/**
 * Call it in a request before the credential of a stored record is rotated.
 *
 * @throws RequestError `bad-request` if another record uses the account
 */
export async function claimRotation(context: Pick<RequestContext, 'claim'>, key: string): Promise<void> {
  await context.claim?.({ action: 'rotate', key });
}

/**
 * As `claimRotation`, outside of a request. Its error names no other record, since it may be stored.
 *
 * @param claim `moreIds` are those of the account that only its server knows
 */
export async function withRotationClaim<T>(
  { system }: MountContext,
  claim: { readonly key: string; readonly moreIds?: readonly string[] },
  rotate: () => Promise<T>,
): Promise<T> {
  const release = await system.claim?.({ action: 'rotate', ...claim });
  try {
    return await rotate();
  } finally {
    release?.();
  }
}

const LOOPBACK_HOSTS = new Set(['localhost', '127.0.0.1', '[::1]']);

/** One spelling of a host, for `AccountUse.ids`. It resolves no name. */
export function canonicalHost(host: string): string {
  const bracketed = host.includes(':') && !host.startsWith('[') ? `[${host}]` : host;
  const parsed = parseUrl(`http://${bracketed}`)?.hostname ?? host.toLowerCase();
  const name = parsed.replace(/\.$/, '');
  return LOOPBACK_HOSTS.has(name) ? 'localhost' : name;
}
