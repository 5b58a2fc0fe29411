import { changedFolders, isRecordOf, namespaceIdOfKey } from '@coffer/core-records';
import { loopShare } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { AppliedBatch } from '@coffer/storage';
import type { LeaseSurveyDeps } from './lease-survey.ts';
import { endOf, folderOf } from './records.ts';

const COUNTED_MAX = 100;

/** The leases of one role in an index. */
export interface RoleLeases {
  readonly namespace: NamespaceRef;
  readonly path: string;
  readonly firstId: string;
  readonly count: string;
}

/** Reads an index of lease IDs that each namespace has. It reads an empty one again only after a change. */
export class RevocationIndex {
  readonly #deps: LeaseSurveyDeps;
  readonly #prefixOf: (namespaceId: string) => string;
  /** The namespaces that may have entries, by ID. Each change replaces the value. */
  readonly #candidates = new Map<string, symbol>();
  #isSeeded = false;

  constructor(deps: LeaseSurveyDeps, prefixOf: (namespaceId: string) => string) {
    this.#deps = deps;
    this.#prefixOf = prefixOf;
  }

  applied({ everything, keys }: AppliedBatch): void {
    if (everything) this.#isSeeded = false;
    for (const folder of changedFolders(keys))
      if (isRecordOf(folder, 'sys/expire/') && folder.startsWith(this.#prefixOf(namespaceIdOfKey(folder))))
        this.#candidates.set(namespaceIdOfKey(folder), Symbol());
  }

  async *roles(): AsyncGenerator<RoleLeases> {
    const { backend, namespaces } = this.#deps;
    if (!this.#isSeeded) {
      for await (const { id } of namespaces().within(ROOT_NAMESPACE)) this.#candidates.set(id, Symbol());
      this.#isSeeded = true;
    }
    for (const [id, change] of this.#candidates) {
      const prefix = this.#prefixOf(id);
      let from = prefix;
      for (;;) {
        await loopShare();
        const keys = await backend.keys({ from, to: endOf(prefix), limit: COUNTED_MAX });
        const firstId = keys[0]?.slice(prefix.length);
        const namespace = firstId && (await namespaces().byId(id));
        if (!namespace) break;
        const role = folderOf(firstId);
        const { length } = keys.filter((key) => key.startsWith(prefix + role));
        const count = `${length === COUNTED_MAX ? 'at least ' : ''}${String(length)}`;
        yield { namespace, path: role.slice(0, -1), firstId, count };
        from = endOf(prefix + role);
      }
      if (from === prefix && this.#candidates.get(id) === change) this.#candidates.delete(id);
    }
  }
}
