import type { NamespaceRef } from '@coffer/sdk';
import { countKeys, keyPages } from '@coffer/core-records';
import { EMPTY } from '@coffer/core-scheduler';
import type { LeaseEntry, LeaseManager, NamespaceTree } from '@coffer/core-api';
import type { ParsingBackend, Transactor } from '@coffer/storage';
import { DUE_INDEX, dueKey, endOf, idKey, irrevocableOf, leaseNameOf, leasesOf, parseLease } from './records.ts';

const PAGE = 256;
/** Leases that one transaction looks at. */
const WRITTEN_AT_ONCE = 64;

export interface LeaseSurveyDeps {
  readonly backend: ParsingBackend;
  readonly transactor: Transactor;
  readonly namespaces: () => Pick<NamespaceTree, 'byId' | 'isThere' | 'resolve' | 'within'>;
}

export interface DueLease {
  readonly dueMs: number;
  readonly namespaceId: string;
  readonly id: string;
}

/** Looks over all leases, page by page: for operators, not for requests. */
export class LeaseSurvey {
  readonly #deps: LeaseSurveyDeps;

  constructor(deps: LeaseSurveyDeps) {
    this.#deps = deps;
  }

  /** Leases that could not be revoked in many attempts. @param isDeep also those of namespaces below */
  async irrevocable(limit: number, namespace: NamespaceRef, isDeep: boolean): Promise<readonly LeaseEntry[]> {
    const { backend, namespaces } = this.#deps;
    const leases: LeaseEntry[] = [];
    for await (const { id } of isDeep ? namespaces().within(namespace) : [namespace]) {
      const prefix = irrevocableOf(id);
      const page = Number.isFinite(limit) ? { limit: limit - leases.length } : {};
      for (const key of await backend.keys({ from: prefix, to: endOf(prefix), ...page })) {
        const lease = await backend.getParsed(idKey(id, key.slice(prefix.length)), parseLease);
        if (lease) leases.push(lease);
      }
      if (leases.length >= limit) break;
    }
    return leases;
  }

  /** How many leases there are; reads index keys only, page by page. */
  count({ id }: NamespaceRef, kind: 'all' | 'irrevocable'): Promise<number> {
    return countKeys(this.#deps.backend, kind === 'all' ? leasesOf(id) : irrevocableOf(id));
  }

  /** When each lease is due, in milliseconds since 1970, from the first; irrevocable ones are due again, too. */
  async *dueTimes(): AsyncGenerator<DueLease> {
    for await (const keys of keyPages(this.#deps.backend, DUE_INDEX.prefix, PAGE))
      for (const key of keys) yield { dueMs: DUE_INDEX.dueMsOf(key), ...leaseNameOf(DUE_INDEX.nameOf(key), '') };
  }

  /** See `LeaseManager.each`. */
  readonly each: LeaseManager['each'] = async (visit) => {
    for await (const keys of keyPages(this.#deps.backend, DUE_INDEX.prefix, WRITTEN_AT_ONCE))
      await this.#deps.transactor.run(async (tx) => {
        for (const key of keys) {
          const { namespaceId, id } = leaseNameOf(DUE_INDEX.nameOf(key), '');
          const lease = await tx.getParsed(idKey(namespaceId, id), parseLease);
          if (lease) await visit(tx, lease);
        }
      });
  };

  /** Puts back what fell out of the index of due times. @returns how many leases */
  async tidy(namespace: NamespaceRef): Promise<number> {
    let revived = 0;
    for await (const keys of keyPages(this.#deps.backend, leasesOf(namespace.id), WRITTEN_AT_ONCE)) {
      revived += await this.#deps.transactor.run(async (tx) => {
        let count = 0;
        for (const key of keys) {
          const lease = await tx.getParsed(key, parseLease);
          if (!lease || lease.dueMs === 0) continue;
          const due = dueKey(lease.dueMs, lease.namespace.id, lease.id);
          if ((await tx.get(due)) !== undefined) continue;
          tx.put(due, EMPTY);
          count += 1;
        }
        return count;
      });
    }
    return revived;
  }
}
