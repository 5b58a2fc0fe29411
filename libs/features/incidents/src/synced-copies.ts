import type { CoreRequestContext, LiveMount } from '@coffer/core-api';
import { permits } from '@coffer/core-authorizer';
import type { SecretsSync, SyncedCopy } from '@coffer/feature-sync';
import { isChange } from './path-accesses.ts';
import type { PathAccess } from './path-accesses.ts';

/** What secrets sync adds to the row of a secret or a static role. */
export interface Synced {
  readonly synced_copies?: readonly SyncedCopy[];
  /** Set while new values go to a destination that a leaked token may control. */
  readonly remedy?: string;
}

const SYNC_WRITE = /^sys\/sync\/destinations\/([^/]+\/[^/]+)(?:\/associations\/set)?\/?$/;
const REMOVE_FIRST =
  'new values are synced to a destination that a leaked token changed or set an association on: first remove the ' +
  'association, then rotate';

/** The sync destination that an access changed or set an association on, as `type/name`. */
export const destinationOf = (access: PathAccess): string | undefined =>
  isChange(access) && access.operation !== 'delete' ? SYNC_WRITE.exec(access.mountPoint + access.path)?.[1] : undefined;

/** Looks up the copies at sync destinations. A `name` is the `secret_name` of their associations. */
export class SyncedCopies {
  readonly #sync: SecretsSync;
  readonly #context: CoreRequestContext;
  readonly #redact: (text: string) => string;
  readonly #suspects = new Set<string>();

  /** @param accesses all that leaked tokens did, after the last search of the logs */
  constructor(
    sync: SecretsSync,
    context: CoreRequestContext,
    accesses: Iterable<PathAccess>,
    redact: (text: string) => string,
  ) {
    this.#sync = sync;
    this.#context = context;
    this.#redact = redact;
    for (const access of accesses) {
      const destination = destinationOf(access);
      if (destination) this.#suspects.add(`${access.namespace.id} ${destination}`);
    }
  }

  /** Like the sync status, it omits those of a secret that a policy restricts. */
  async of(mount: LiveMount, name: string): Promise<Synced> {
    const [{ syncSource }, { namespace }] = [mount.type, mount.entry];
    const stored = syncSource ? await this.#sync.copiesOf(mount, name) : [];
    if (!syncSource || stored.length === 0) return {};
    const copies = stored.map((copy) => ({ ...copy, external_names: copy.external_names.map(this.#redact) }));
    const path = mount.prefix + syncSource.readPath(name);
    const isShown = permits(this.#context, { namespace, path, operation: 'read', only: 'restrictions' });
    const isSuspect = copies.some(({ destination }) => this.#suspects.has(`${namespace.id} ${destination}`));
    return { ...(isShown && { synced_copies: copies }), ...(isSuspect && { remedy: REMOVE_FIRST }) };
  }

  /** Whether a destination may have other values than the current ones. */
  async areBehind(mount: LiveMount, name: string): Promise<boolean> {
    const copies = mount.type.syncSource ? await this.#sync.copiesOf(mount, name) : [];
    return copies.some(({ sync_status: status }) => status !== 'SYNCED' && status !== 'UNSYNCED');
  }
}
