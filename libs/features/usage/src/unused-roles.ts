import type { LiveMount, Principal } from '@coffer/core-api';
import { isVisible, permits } from '@coffer/core-authorizer';
import { keyPages } from '@coffer/core-records';
import { isoTime, loopShare } from '@coffer/kernel';
import { foldName, schema } from '@coffer/sdk';
import type { Infer, NamespaceRef } from '@coffer/sdk';
import type { UsageDeps } from './deps.ts';
import { TOKEN_SOURCES } from './recorder.ts';
import type { TallyReader } from './tally-reader.ts';
import type { RoleFacts } from './tally-row.ts';

const KEYS_AT_ONCE = 1000;

export const UNUSED_ROLE = {
  path: schema.string('Where the role is read and deleted, such as `auth/approle/role/ci`.'),
  type: schema.enum('Whether clients log in with it, or get credentials.', ['auth', 'credential']),
  status: schema.enum('`unknown`: it may be in use in a way that the tallies do not show.', ['unused', 'unknown']),
  unused_since: schema
    .string('For `unused`: the start of the coverage, or its last write if that is later. In RFC 3339.')
    .nullable(),
  note: schema.string('Why its status is unknown, or empty.'),
};

export type UnusedRole = Infer<typeof UNUSED_ROLE>;

interface Role {
  readonly name: string;
  /** Below the mount. */
  readonly path: string;
}

/** The last time of each event of a namespace's roles. */
export class RoleEvents {
  readonly #lastMs = new Map<string, number>();

  static async read(reader: TallyReader, namespace: NamespaceRef, mounts: readonly LiveMount[]): Promise<RoleEvents> {
    const subjects = new Set([TOKEN_SOURCES, ...mounts.map(({ entry }) => entry.accessor)]);
    const events = new RoleEvents();
    await reader.checkMounts(namespace.id, mounts);
    for (const { subject, facts, lastMs } of await reader.rows(namespace.id, 'roles', (one) => subjects.has(one))) {
      const knownMs = events.lastMs(subject, facts) ?? 0;
      events.#lastMs.set(`${subject} ${facts.event} ${facts.name}`, Math.max(knownMs, lastMs));
    }
    return events;
  }

  lastMs(subject: string, { event, name }: RoleFacts): number | undefined {
    return this.#lastMs.get(`${subject} ${event} ${name}`);
  }
}

/** Whether a mount has roles, or may have some that its plugin does not declare. */
export const mayHaveRoles = ({ type, entry }: LiveMount): boolean =>
  Boolean(type.roles ?? type.loginGrants ?? entry.external);

/** Why the roles of a mount cannot be listed, if so. */
export function whyUnlisted({ entry, unavailable, behind }: LiveMount): string | undefined {
  if (entry.external) return 'its plugin does not declare them';
  return unavailable !== undefined || behind || entry.tainted ? 'the mount is unavailable' : undefined;
}

async function* rolesOf({ type, engine, context: { view } }: LiveMount): AsyncIterable<Role> {
  for await (const grant of type.loginGrants?.(engine, view) ?? []) if (grant.type === 'role') yield grant;
  for (const { records, folder } of type.roles ?? [])
    for await (const keys of keyPages(view, records.prefix, KEYS_AT_ONCE))
      for (const name of keys.map((key) => key.slice(records.prefix.length))) yield { name, path: folder + name };
}

/** Finds the roles without a recorded use, among those that a caller may list or read. */
export class UnusedRoles {
  readonly #deps: UsageDeps;
  readonly #events: RoleEvents;
  readonly #principal: Principal;
  readonly #coveredSinceMs: number;

  constructor(deps: UsageDeps, events: RoleEvents, principal: Principal, coveredSinceMs: number) {
    this.#deps = deps;
    this.#events = events;
    this.#principal = principal;
    this.#coveredSinceMs = coveredSinceMs;
  }

  async *of(mount: LiveMount): AsyncIterable<UnusedRole> {
    const { accessor, table, namespace } = mount.entry;
    if (!isVisible(this.#principal, namespace, mount.prefix)) return;
    for await (const role of rolesOf(mount)) {
      await loopShare();
      if (this.#wasUsed(mount, role) || !this.#isShown(mount, role)) continue;
      const note = await this.#doubtAbout(mount, role);
      const writtenMs = this.#events.lastMs(accessor, { event: 'written', name: foldName(role.name) }) ?? 0;
      yield {
        path: mount.prefix + role.path,
        type: table === 'auth' ? 'auth' : 'credential',
        status: note === undefined ? 'unused' : 'unknown',
        unused_since: note === undefined ? isoTime(Math.max(this.#coveredSinceMs, writtenMs)) : null,
        note: note ?? '',
      };
    }
  }

  #wasUsed(mount: LiveMount, { name, path }: Role): boolean {
    const { accessor, table } = mount.entry;
    if (this.#events.lastMs(accessor, { event: 'used', name: foldName(path) }) !== undefined) return true;
    if (table !== 'auth') return false;
    const id = this.#deps.tokens.withdrawals.sourceIdOf(mount, { type: 'role', name });
    return this.#events.lastMs(TOKEN_SOURCES, { event: 'source', name: id }) !== undefined;
  }

  #isShown({ entry: { namespace }, prefix }: LiveMount, { path }: Role): boolean {
    const caller = { principal: this.#principal };
    const folder = path.slice(0, path.lastIndexOf('/') + 1);
    return (
      permits(caller, { namespace, path: prefix + path, operation: 'read' }) ||
      permits(caller, { namespace, path: prefix + folder, operation: 'list' })
    );
  }

  async #doubtAbout(mount: LiveMount, { path }: Role): Promise<string | undefined> {
    if (this.#events.lastMs(mount.entry.accessor, { event: 'unnamed', name: '' }) !== undefined)
      return 'requests that name no role may have used it';
    const copies = mount.type.syncSource ? await this.#deps.sync().copiesOf(mount, path) : [];
    return copies.length > 0 ? 'secrets sync keeps copies in external stores, whose readers are not known' : undefined;
  }
}
