import type { MaybePromise } from '@coffer/kernel';
import type { NamespaceRef } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { MountEntry } from './mount-table.ts';
import type { QuotaNamespace, TenantQuota } from './tenant-quotas.ts';

/** Where a request goes: a namespace, and the path within. */
export interface Located {
  /** `isNowhere` where the client named one that is not there. */
  readonly namespace: NamespaceRef;
  readonly path: string;
}

/** Tells the namespace of a request, at its beginning. */
export interface Namespaces {
  /** @param header `X-Vault-Namespace`; the path may begin with more of them */
  resolve(header: string, path: string): MaybePromise<Located>;
}

/** The namespaces of an unsealed node. */
export interface NamespaceTree extends Namespaces {
  /** Undefined for one that is gone. */
  byId(id: string): MaybePromise<NamespaceRef | undefined>;
  /** Whether a namespace lies right below another one, as a transaction sees it. */
  hasChild(tx: Transaction, parent: NamespaceRef, name: string): MaybePromise<boolean>;
  /**
   * The committed records of a namespace and its ancestors, from the top-level one down; empty for the root.
   *
   * @param reader resolves the ID: the transaction that creates a namespace gets its ancestors
   */
  lineage(reader: Pick<Transaction, 'getParsed'>, id: string): Promise<readonly QuotaNamespace[]>;
  /** All descendants, each before its own. */
  below(parent: NamespaceRef): AsyncIterable<QuotaNamespace>;
  /** A namespace, and then all its descendants. It shares the event loop. */
  within(namespace: NamespaceRef): AsyncIterable<NamespaceRef>;
  /**
   * All mounts of those namespaces, as they are stored. It loads none: `Mounts.awaken` does, and the router knows only
   * the mounts of loaded namespaces.
   */
  mountsWithin(namespace: NamespaceRef): AsyncIterable<MountEntry>;
  /** @throws RequestError `no-route` if the namespace is deleted; what `change` throws */
  changeQuota(
    tx: Transaction,
    namespace: NamespaceRef,
    change: (before: TenantQuota | undefined) => TenantQuota | undefined,
  ): Promise<void>;
  /** Reads in the transaction, which is then not committed if the quota changes meanwhile. */
  readQuota(tx: Transaction, namespace: NamespaceRef): Promise<TenantQuota | undefined>;
  /** Names of those right below. */
  childNames(parent: NamespaceRef): MaybePromise<readonly string[]>;
  /** As a transaction sees it: what it writes there is not written where the namespace goes meanwhile. */
  isThere(tx: Transaction, namespace: NamespaceRef): MaybePromise<boolean>;
  /**
   * For what begins to be in a namespace: the transaction is not committed where the namespace begins to end meanwhile.
   *
   * @throws RequestError `no-route` where it is gone or ends
   */
  refuseEnding(tx: Transaction, namespace: NamespaceRef): MaybePromise<void>;
  /**
   * Lets requests go on whose namespace is open.
   *
   * @param ignoreLocksBelow the locks of this namespace's descendants do not count; its own does
   * @throws RequestError `no-route` where it is gone or ends, `locked` where it or one above is locked
   */
  refuseClosed(located: Located, ignoreLocksBelow?: NamespaceRef): MaybePromise<void>;
}
