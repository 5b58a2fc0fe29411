import type { ApiClient } from '@coffer/api-client';
import { pluginInstallHint, shellWord, wasExternalType } from '@coffer/kernel';
import { DOT_SEGMENTS, hasDotSegment } from '../source/dot-segments.ts';
import type { Entries } from '../translate/entries.ts';
import type { Found, Left, Step } from '../translate/found.ts';
import { journalTypeOf, makeMount, mountIdOf } from '../translate/make-mount.ts';
import { readMounts } from '../translate/mount-tables.ts';
import { apiPath, canonicalTypeOf } from '../translate/mount.ts';
import type { MountTranslator, OldMount } from '../translate/mount.ts';
import type { Moved } from '../translate/moved.ts';
import { namespaceRestrictions } from '../translate/namespace-restrictions.ts';
import { externalVersionOf, makePluginMount, pluginTranslate } from '../translate/plugin.ts';
import { stepUpMethods } from '../translate/step-up.ts';
import type { SourceStepUp } from '../translate/step-up.ts';
import { FIRST, LAST, MOUNT_TRANSLATORS, POLICIES, RESTRICTIONS } from '../translate/translators.ts';
import { runsPlugin } from './here.ts';
import type { Here } from './here.ts';
import { inPlace } from './in-place.ts';
import type { Space } from './space.ts';
import { namespaceEntities, namespaceGroups } from '../translate/namespace-groups.ts';

type Refusal = Pick<Left, 'why' | 'remedy' | 'notice'>;

/** What comes along, or not, as one: a mount with its data, or all policies. */
export interface Part {
  /** `secret/ (kv)`, `policies`. */
  readonly name: string;
  /** See `CoreTranslator.formerName`. */
  readonly formerName?: string;
  /** '' or undefined for the root. */
  readonly namespace?: string;
  /** See `CoreTranslator.access`. */
  readonly access?: 'restricts' | 'grants';
  /** Speaks to its namespace. */
  readonly client: ApiClient;
  readonly entries: Entries;
  /** Why nothing of it can come along. */
  readonly refusal?: Refusal;
  /** Its mount follows after the cut-over, and is not released yet. */
  readonly isFollowing?: boolean;
  /** Its mount acts at once on what is imported, because it is not staged and will not be. */
  readonly isLive?: boolean;
  /** Coffer has no such mount at its path. */
  readonly isAbsent?: boolean;
  /** Of a secrets engine: its path, the entries of its leases, and whether their revocation ends a credential. */
  readonly leases?: { readonly prefix: string; readonly entries: Entries; readonly haveCredentials: boolean };
  /** This source does not show its objects, so those that were imported before stay. */
  readonly isHidden?: boolean;
  /** Set for a mount that a user has enabled. The report lists it even if it is empty. */
  readonly isUserMount?: boolean;
  /** What is lost of the mount itself. */
  readonly left?: Left | undefined;
  /** Makes the mount or namespace, without which nothing else can come. */
  readonly mount?: Step;
  /** The ID of the step that makes its mount, unless Coffer had that mount already. */
  readonly mountId?: string;
  readonly found: () => AsyncIterable<Found>;
  readonly unneeded?: Readonly<Record<string, string>>;
}

/** They are always there, on each server, and have their entries elsewhere. */
const BUILT_IN = new Set(['system', 'ns_system', 'token', 'ns_token', 'cubbyhole']);
/** Why what lies in others that are always there stays. */
const STAYS: Readonly<Record<string, Refusal>> = {
  ns_cubbyhole: {
    why: 'tokens of child namespaces are not imported, so neither are their cubbyholes',
    remedy: 'have their clients write them again',
  },
  ns_identity: {
    why: 'of the identity store of a child namespace, only entities and groups are imported',
    remedy: 'configure its OIDC provider and identity tokens again, if you use them',
  },
};

async function* nothing(): AsyncGenerator<Found> {}

/** All parts of a namespace, in the order in which they need each other. @throws SourceError `unreadable` */
export async function partsOf(
  space: Space,
  moved: Moved,
  stepUp?: SourceStepUp,
  sync: readonly Left[] = [],
): Promise<Part[]> {
  const { path, entries: all, client, here, toBeMade, ancestors = [] } = space;
  const lineage = [...ancestors, space];
  moved.namespaceIds.add(space.id);
  const isRoot = path === '';
  const named = (name: string): string => (isRoot ? name : `${path}: ${name}`);
  const core = (translators: typeof FIRST): readonly Part[] =>
    translators
      .filter(({ rootOnly }) => isRoot || !rootOnly)
      .map(({ name, formerName, access, raftOnly, prefix, translate }) => {
        const entries = all.within(prefix);
        return {
          name: named(name),
          ...(formerName && { formerName: named(formerName) }),
          ...(access && { access }),
          ...(raftOnly &&
            !here.hasRaft && { refusal: { why: 'Coffer does not use Raft storage', notice: true as const } }),
          client,
          entries,
          found: () => inPlace(translate(entries, moved, all)),
        };
      });
  const everyMount = await readMounts(all);
  for (const mount of everyMount) noteMount(mount, space, moved);
  const mounts = everyMount.filter(({ type }) => !BUILT_IN.has(type));
  const ofMounts = (wanted: (mount: OldMount) => boolean): readonly Part[] =>
    mounts
      .filter(wanted)
      .map((mount) => partOf(space, isRoot || !isIdentity(mount) ? mount : { ...mount, type: 'ns_identity' }, moved))
      .map((part) => ({ ...part, client }));
  const made = toBeMade && namespacePart(named('namespace'), all, toBeMade);
  const engines = ofMounts((mount) => !isLogin(mount) && !isIdentity(mount));
  // Each is a part of its own: a later snapshot may have new ones.
  const methods = mounts
    .filter((mount) => isLogin(mount) && !here.mountAt(mount) && refusalOf(mount, space) === undefined)
    .map((mount) => ({
      name: named(apiPath(mount)),
      client,
      entries: all.within('core/auth/'),
      mount: mountStepOf(mount, here),
      mountId: mountIdOf(mount),
      isFollowing: isFollowing(mount, space),
      found: nothing,
    }));
  // Entities and MFA enforcements name auth methods. Nobody may log in before all restrictions are in place.
  const restrictions = [
    ...methods,
    ...(stepUp ? [stepUpPart(named('step-up MFA methods'), space, stepUp, moved)] : []),
    ...core(POLICIES),
    ...core(isRoot ? [] : [namespaceEntities(lineage), namespaceGroups(lineage)]),
    ...ofMounts(isIdentity).map((part) => ({ ...part, access: 'restricts' as const })),
    ...core(isRoot ? RESTRICTIONS : [namespaceRestrictions(lineage)]),
  ];
  const logins = ofMounts(isLogin).map((part) => ({ ...part, access: 'grants' as const }));
  const parts = [...(made ? [made] : []), ...core(FIRST), ...engines, ...restrictions, ...logins, ...core(LAST)];
  if (sync.length > 0)
    parts.push({ name: named('secrets sync'), client, entries: all.within('sync/'), found: () => inPlace(sync) });
  return parts.map((part) => ({ ...part, namespace: path }));
}

/** Also those that each server has: tokens can have aliases. */
function noteMount(mount: OldMount, space: Space, moved: Moved): void {
  const { here } = space;
  const known = here.mountAt(mount);
  if (known && isOfType(mount, known.type)) moved.note(mount.accessor, known.accessor);
  if (refusalOf(mount, space) !== undefined) return;
  if (isLate(mount, space)) moved.lateMounts.set(mount.accessor, mountIdOf(mount));
  else moved.noteMount(mount.accessor, mountIdOf(mount));
  if (isPluginMount(mount, here)) moved.notePluginMount(mount.accessor);
}

const isOfType = (mount: OldMount, type: string): boolean =>
  canonicalTypeOf(mount) === canonicalTypeOf({ table: mount.table, type });

const translatorOf = (mount: OldMount): MountTranslator | undefined =>
  MOUNT_TRANSLATORS.find(({ table, types }) => table === mount.table && types.includes(canonicalTypeOf(mount)));

/** Whether an external plugin serves it here. Built-in engines store data differently, so a mount never switches. */
function isPluginMount(mount: OldMount, here: Here): boolean {
  const present = here.counterpartOf(mount);
  if (present) return runsPlugin(present);
  const prefersPlugin = Boolean(mount.running_sha256) || (!isLogin(mount) && wasExternalType('secret', mount.type));
  return (prefersPlugin || !translatorOf(mount)) && here.hasPlugin(mount.table, mount.type);
}

const nameOf = (mount: OldMount, { path }: Space): string =>
  `${path && `${path}: `}${apiPath(mount)} (${journalTypeOf(mount).replace('ns_', '')})`;

const isUserMount = ({ type }: OldMount): boolean =>
  !/^(ns_)?(identity|cubbyhole|agent_registry|system|token)$/.test(type);

const isLate = (mount: OldMount, space: Space): boolean =>
  isUserMount(mount) && space.here.isLate(nameOf(mount, space));

const isFollowing = (mount: OldMount, space: Space): boolean => isLate(mount, space) && !space.here.isReleased(mount);

function isLive(mount: OldMount, space: Space): boolean {
  const { here } = space;
  const present = here.counterpartOf(mount);
  if (here.cutOverAt !== undefined) return present ? !here.isStaged(present) : !isFollowing(mount, space);
  // A stored import may have staged nothing. A mount of Coffer's own gets no credentials: see `TakeOver`.
  return present !== undefined && here.mountAt(mount) === undefined && !here.isStaged(present);
}

const mountStepOf = (mount: OldMount, here: Here): Step =>
  isPluginMount(mount, here) ? makePluginMount(mount) : makeMount(mount);

const isLogin = ({ table }: OldMount): boolean => table === 'auth';

const isIdentity = ({ type }: OldMount): boolean => /^(ns_)?identity$/.test(type);

const stepUpPart = (name: string, { client, entries }: Space, stepUp: SourceStepUp, moved: Moved): Part => ({
  name,
  client,
  // They are read from the API.
  entries: entries.within('step-up/'),
  isHidden: !stepUp.methods,
  found: () => inPlace(stepUpMethods(stepUp, moved)),
});

function namespacePart(name: string, all: Entries, made: NonNullable<Space['toBeMade']>): Part {
  const mount: Step = {
    what: 'namespace',
    path: `sys/namespaces/${made.name}`,
    body: { custom_metadata: made.metadata },
    replace: 'overwrite',
  };
  return { name, client: made.parent, entries: all.within('core/namespaces/'), mount, found: nothing };
}

function partOf(space: Space, mount: OldMount, moved: Moved): Omit<Part, 'client'> {
  const { entries: all, here } = space;
  const { table, path, uuid } = mount;
  const type = journalTypeOf(mount);
  const known = here.mountAt(mount);
  const translator: Partial<MountTranslator> | undefined = isPluginMount(mount, here)
    ? { translate: pluginTranslate }
    : translatorOf(mount);
  const entries = all.within(`${table === 'auth' ? 'auth' : 'logical'}/${uuid}/`);
  const server = space.path === '' ? all : undefined;
  const refusal = STAYS[type] ?? refusalOf(mount, space);
  return {
    name: nameOf(mount, space),
    entries,
    isUserMount: isUserMount(mount),
    isFollowing: refusal === undefined && isFollowing(mount, space),
    isLive: isLive(mount, space),
    isAbsent: !here.counterpartOf(mount),
    ...(!isLogin(mount) && {
      leases: { prefix: path, entries: all.within(`sys/expire/id/${path}`), haveCredentials: !isOfType(mount, 'kv') },
    }),
    ...(refusal === undefined ? { left: lostTypeName(mount, here) } : { refusal }),
    ...(known || refusal !== undefined || isLogin(mount) ? {} : { mount: mountStepOf(mount, here) }),
    ...(known || refusal !== undefined ? {} : { mountId: mountIdOf(mount) }),
    found: () => inPlace(translator?.translate?.(entries, mount, moved, server, here.databasePlugins) ?? nothing()),
    unneeded: translator?.unneeded?.(mount) ?? {},
  };
}

/** A `generic` mount may be here as `kv` already, and the type of a mount cannot be changed. */
function lostTypeName(mount: OldMount, here: Here): Left | undefined {
  const type = here.counterpartOf(mount)?.type;
  if (type === undefined || type === mount.type) return undefined;
  return {
    left: `type name "${mount.type}"`,
    why: `the mount already exists in Coffer as "${type}", so Terraform would replace it and delete its data`,
    remedy:
      `set type = "${type}" in Terraform, or disable the mount in Coffer and run ` +
      '"coffer operator import -overwrite" before the cut-over',
  };
}

const versionOf = (options: OldMount['options'] | undefined): string => options?.version ?? '1';

function refusalOf(mount: OldMount, space: Space): Refusal | undefined {
  const { here } = space;
  const type = canonicalTypeOf(mount);
  const copy = 'copy its data through the API';
  if (hasDotSegment(mount.path)) return { why: DOT_SEGMENTS, remedy: copy };
  // The names in it follow its path at once.
  if (!mount.path.endsWith('/')) return { why: 'its path does not end with "/"', remedy: copy };
  const known = here.mountAt(mount);
  const move = `coffer ${isLogin(mount) ? 'auth' : 'secrets'} move ${space.path && `-namespace=${shellWord(space.path)} `}`;
  const again = 'then import again, and cut over';
  const remedy = `run "${move}${shellWord(apiPath(mount))} NEW_PATH", which revokes the leases of Coffer's mount; ${again}`;
  // Moving it would not free its accessor.
  if (known?.accessor === mount.accessor && here.journal.emptyParts.has(nameOf(mount, space)))
    return {
      why: 'an earlier import created it without its data',
      remedy:
        'only if it is still unused, disable it in Coffer, which deletes its configuration and revokes its leases ' +
        `(see "coffer secrets disable -dry-run"); ${again}`,
    };
  // After the cut-over, nothing is merged into a mount that is in use.
  if (known && (!isOfType(mount, known.type) || isLate(mount, space)))
    return { why: `Coffer already has a mount of type ${known.type} at this path`, remedy };
  if (known && type === 'kv' && versionOf(known.options) !== versionOf(mount.options))
    return {
      why: `Coffer already has KV version ${versionOf(known.options)} at this path, and this is version ${versionOf(mount.options)}`,
      remedy,
    };
  if (here.counterpartOf(mount) || here.knows(mount.table, type) || here.isReleased(mount)) return undefined;
  const hint = pluginInstallHint(isLogin(mount) ? 'auth' : 'secret', type, externalVersionOf(mount), space.path);
  return { why: `Coffer does not support the type ${type} without a plugin`, remedy: `${hint}; ${again}` };
}
