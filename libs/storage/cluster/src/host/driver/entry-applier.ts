import type { Log } from '@coffer/kernel';
import type { WriteOp } from '@coffer/storage';
import type { Entry, Raft } from 'raft-ts';
import type { LevelDisk } from '../../disk/level-disk.ts';
import { decodeMemberContext, withMember, type Members } from '../../disk/members.ts';
import { decodePayload } from '../../disk/payload.codec.ts';
import type { DriverHooks } from './raft-driver.ts';

const NO_OPS: readonly WriteOp[] = [];

/** Lets committed entries take effect on this node: writes, restores, members and their addresses. */
export class EntryApplier {
  readonly #raft: Raft;
  readonly #disk: LevelDisk;
  readonly #log: Log;
  readonly #hooks: Pick<DriverHooks, 'applied' | 'members' | 'restored'>;

  constructor(parts: {
    readonly raft: Raft;
    readonly disk: LevelDisk;
    readonly log: Log;
    readonly hooks: Pick<DriverHooks, 'applied' | 'members' | 'restored'>;
  }) {
    this.#raft = parts.raft;
    this.#disk = parts.disk;
    this.#log = parts.log;
    this.#hooks = parts.hooks;
  }

  /** @param entry the one behind the last that was applied */
  apply(entry: Entry): void {
    this.#hooks.applied(entry, this.#opsOf(entry));
  }

  /** @returns those of a batch */
  #opsOf(entry: Entry): readonly WriteOp[] {
    if (entry.kind === 'data') return this.#applyData(entry);
    if (entry.kind === 'empty') {
      this.#disk.apply(entry.index, entry.term, NO_OPS);
      return NO_OPS;
    }
    const membership = this.#raft.applyMembership(entry.change);
    const member = entry.change.kind === 'enter' ? decodeMemberContext(entry.change.context) : undefined;
    this.#setMembers(entry, withMember(this.#disk.members, membership, member));
    return NO_OPS;
  }

  #applyData(entry: Entry & { readonly kind: 'data' }): readonly WriteOp[] {
    const payload = decodePayload(entry.data);
    if (payload.kind === 'batch') {
      this.#disk.apply(entry.index, entry.term, payload.ops);
      return payload.ops;
    }
    if (payload.kind === 'restore') {
      if (this.#disk.applyRestore(entry.index, entry.term, payload.step)) {
        this.#log.warn('applied a snapshot restore', { index: entry.index });
        this.#hooks.restored(entry.index);
      }
      return NO_OPS;
    }
    const { members } = this.#disk;
    const moved = members.list.map((known) => (known.peer === payload.peer ? { ...known, ...payload.address } : known));
    this.#setMembers(entry, { ...members, list: moved });
    return NO_OPS;
  }

  #setMembers(entry: Entry, members: Members): void {
    this.#disk.applyMembers(entry.index, entry.term, members);
    this.#hooks.members(members);
  }
}
