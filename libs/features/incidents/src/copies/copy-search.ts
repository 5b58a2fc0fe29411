import { MIN_SEARCHED_LENGTH, leavesOf } from '@coffer/byte-tools';
import type { Leaf } from '@coffer/byte-tools';
import type { LiveMount } from '@coffer/core-api';
import { isVisible, permits } from '@coffer/core-authorizer';
import type { Requester } from '@coffer/core-authorizer';
import type { StaticCredentials } from '@coffer/core-engine-host';
import { SEARCH_PATH } from '@coffer/feature-log-search';
import { loopShare } from '@coffer/kernel';
import type { NamespaceRef, SecretTree, SecretVersion, WholeSecret } from '@coffer/sdk';
import type { ExposureMarks, StoredSecret } from '../exposure-marks.ts';
import { buriedFingerprint, isBuried, isLong, isOfLongValue } from '../leaked-values.ts';
import { readsAtOnce, readsVersionsAtOnce, sightOfHolder } from './caller-sight.ts';
import type { Admission, GuessLimits } from './guess-limits.ts';
import type { Holder } from './holders.ts';
import { StorageWalk } from './storage-walk.ts';
import type { StorageWalkDeps, Visitor } from './storage-walk.ts';
import { STATEMENTS, ValueMatcher } from './value-matcher.ts';
import type { LeakedValues, Sight } from './value-matcher.ts';

export interface CopySearchDeps extends StorageWalkDeps {
  readonly marks: ExposureMarks;
  readonly guessLimits: GuessLimits;
}

/** A KV secret that holds a leaked value, or once did. */
export interface SecretCopy extends StoredSecret {
  readonly fingerprints: Set<string>;
  /** The keys that have one in any version, and all that they had then. */
  readonly keys: Set<string>;
  readonly keyValues: unknown[];
  /** Those that hold one, oldest first. */
  readonly versions: Pick<SecretVersion, 'version' | 'createdMs' | 'createdBy'>[];
}

/** A static role that serves a leaked value, or once did. */
export interface RoleCopy {
  readonly mount: LiveMount;
  readonly name: string;
  /** Of its credentials, below the mount. */
  readonly path: string;
  isCurrent: boolean;
  /** When the audit log first shows the value there; 0 if it does not. */
  readMs: number;
}

/** Any other object that holds a leaked value. */
export interface ConfigurationCopy extends Pick<Holder, 'kind' | 'namespace' | 'path' | 'id'> {
  /** The secret whose custom metadata it is. */
  readonly secret?: StoredSecret;
}

const OUT_OF_TIME =
  'the search for copies ran out of time: repeat it in each namespace, or raise max_request_duration of the listener';
const COMPARED_STRICTLY =
  'secrets that you may not read were compared more strictly, so a value that is buried in a longer one may be ' +
  'missed: repeat with a token that may read and undelete them, and has read and sudo on the roles and settings';
const SETTINGS_COMPARED_STRICTLY =
  'roles and settings that you may not read were compared more strictly, so a password within a longer word may be ' +
  'missed: repeat with a token that has read and sudo on them';
const MARKED_BY_READER =
  'a secret that you may not read is marked for a value that only a reader finds in it, which may be one of these: ' +
  'replace or dismiss what "coffer incident exposed" lists, or repeat with a token that may read it';
const KEYS_NOT_COVERED =
  'not covered: a key that is joined to other generated text, in the secrets and settings that you may not read in ' +
  'full. A root token covers that too';
const PASSWORDS_NOT_COVERED =
  'not covered: a password within a longer word, as in -pPASSWORD, in roles, settings and what tokens hold. A root ' +
  'token covers that too';
const SHORT_NOT_COVERED =
  `not covered: a password of fewer than ${String(MIN_SEARCHED_LENGTH)} characters within a longer word, as in ` +
  '-pPASSWORD. Revoke it at its source';

export const keyOf = ({ entry }: LiveMount, name: string): string => `${entry.accessor} ${name}`;

/** Compares leaked values with all that a namespace and those below it store. It keeps only matches. */
export class CopySearch {
  /** By `keyOf`. */
  readonly secrets = new Map<string, SecretCopy>();
  readonly roles = new Map<string, RoleCopy>();
  readonly configurations: ConfigurationCopy[] = [];
  /** The mounts of secrets engines, also those that have nothing to search. */
  readonly mounts: LiveMount[] = [];
  /** Why copies may be missing. */
  readonly gaps = new Set<string>();
  /** What no search can cover. */
  readonly notes = new Set<string>();
  readonly leaked: LeakedValues;
  readonly #deps: CopySearchDeps;
  readonly #caller: Requester;
  readonly #admission: Admission;
  readonly #matcher: ValueMatcher;
  /** Whether the caller could have chosen some of the values. */
  readonly #hasGuesses: boolean;
  /** Those of the values that are not compared with what the caller may not read. */
  readonly #withheldFingerprints: ReadonlySet<string>;
  /** The fingerprints of long values that only a mark has. No limit on guesses has counted them. */
  readonly #remembered: readonly string[];
  /** Whether some object was compared by `unguessableMatches`. */
  #wasStrict = false;

  /** @param admission as `GuessLimits.admit` has returned it for the values */
  constructor(deps: CopySearchDeps, caller: Requester, leaked: LeakedValues, admission: Admission) {
    this.#deps = deps;
    this.#caller = caller;
    this.leaked = leaked;
    this.#hasGuesses = !leaked.values.isSubsetOf(leaked.vouched);
    this.#admission = admission;
    this.#matcher = new ValueMatcher(leaked, admission);
    const withheld = leaked.values.difference(admission.admitted);
    this.#withheldFingerprints = new Set(withheld.values().map((value) => deps.marks.fingerprintOf(value)));
    const known = new Set(leaked.values.values().map((value) => deps.marks.fingerprintOf(value)));
    this.#remembered = [...leaked.fingerprints.difference(known)].filter(isOfLongValue);
  }

  /** @param deadlineMs on the monotonic clock */
  async run(within: NamespaceRef, deadlineMs: number, signal: AbortSignal): Promise<void> {
    const visitor: Visitor = {
      includesUnused: true,
      secret: (secret) => this.#searchSecret(secret),
      tree: (mount, tree) => this.#searchMarks(mount, tree),
      holder: (holder) => this.#searchHolder(holder),
      staticRole: (mount, credentials) => this.#searchStaticRole(mount, credentials),
    };
    const walk = new StorageWalk(this.#deps, visitor, deadlineMs, signal);
    await walk.run(within);
    this.mounts.push(...walk.engines);
    if (walk.isCutShort) this.gaps.add(OUT_OF_TIME);
    for (const [mount, cause] of walk.skipped)
      this.gaps.add(`${this.#nameOf(mount)} was not searched for copies: ${cause}. Repeat when it serves again`);
    for (const mount of walk.external)
      this.notes.add(`${this.#nameOf(mount)} is an external plugin, whose storage cannot be searched for copies`);
    this.#noteCoverage();
  }

  /** The values that may be compared with the audit logs of a namespace. If that is not all, the search gets a gap. */
  valuesForLogs(namespace: NamespaceRef): readonly string[] {
    const searchesLogs = permits(this.#caller, { namespace, path: SEARCH_PATH, operation: 'update', sudo: true });
    const sight = searchesLogs ? 'administers' : 'none';
    this.#noteLimit(() => sight);
    return [...this.leaked.values].filter((value) => this.#matcher.isCompared(value, sight));
  }

  /** If this search ran out of time, it takes over what an earlier one found for some of its values. */
  completeFrom(earlier: CopySearch): void {
    if (!this.gaps.has(OUT_OF_TIME)) return;
    for (const [key, copy] of earlier.secrets) this.secrets.getOrInsert(key, copy);
    for (const [key, copy] of earlier.roles) this.roles.getOrInsert(key, copy);
    const pathOf = ({ namespace, path, id = '' }: ConfigurationCopy): string => `${namespace.path}${path} ${id}`;
    const listed = new Set(this.configurations.map(pathOf));
    this.configurations.push(...earlier.configurations.filter((copy) => !listed.has(pathOf(copy))));
    this.mounts.push(...earlier.mounts.filter((mount) => !this.mounts.includes(mount)));
  }

  /** Returns the entry of a secret, which it adds if need be. */
  secretAt(secret: StoredSecret): SecretCopy {
    const key = keyOf(secret.mount, secret.name);
    const copy = this.secrets.get(key) ?? {
      ...secret,
      fingerprints: new Set<string>(),
      keys: new Set<string>(),
      keyValues: [],
      versions: [],
    };
    this.secrets.set(key, copy);
    return copy;
  }

  /** Returns the entry of a static role, which it adds if need be. */
  roleAt(mount: LiveMount, name: string, path: string): RoleCopy {
    const key = keyOf(mount, name);
    const copy = this.roles.get(key) ?? { mount, name, path, isCurrent: false, readMs: 0 };
    this.roles.set(key, copy);
    return copy;
  }

  /** Whether the caller could read the secret itself, so that no match tells it more. */
  async isReadable(secret: StoredSecret): Promise<boolean> {
    const whole = await secret.tree.take(secret.mount.context.view, secret.name);
    return this.#readsAll(secret, whole ?? { versions: [], customMetadata: null });
  }

  #readsAll(secret: StoredSecret, whole: WholeSecret): boolean {
    return readsVersionsAtOnce(this.#caller, secret, whole, this.#deps.clock.nowMs());
  }

  #nameOf({ entry: { namespace }, prefix }: LiveMount): string {
    const isNamed = isVisible(this.#caller.principal, namespace, prefix);
    return isNamed ? `the mount ${namespace.path}${prefix}` : 'a mount that you may not see';
  }

  /** Call it for each object. A gap must not depend on a match, or it would confirm a guess. */
  #noteLimit(sightOf: () => Sight): void {
    const { limit } = this.#admission;
    if (limit !== undefined && !this.gaps.has(limit) && sightOf() === 'none') this.gaps.add(limit);
  }

  /** Call it for each object, like `#noteLimit`. @param gap applies if the caller has no sight of the object */
  #noteStrictness(sightOf: () => Sight, gap: string | undefined): void {
    if (this.#wasStrict && (gap === undefined || this.gaps.has(COMPARED_STRICTLY) || this.gaps.has(gap))) return;
    const sight = sightOf();
    this.#wasStrict ||= sight !== 'reads';
    if (gap !== undefined && sight === 'none') this.gaps.add(gap);
  }

  /** Says what a verdict does not cover, unless a gap says so already. */
  #noteCoverage(): void {
    const { values, fingerprints, hasPasswords } = this.leaked;
    if (this.gaps.has(COMPARED_STRICTLY))
      for (const implied of [SETTINGS_COMPARED_STRICTLY, MARKED_BY_READER]) this.gaps.delete(implied);
    if (this.gaps.size > 0) return;
    if (this.#wasStrict && fingerprints.values().some(isOfLongValue))
      this.notes.add(hasPasswords ? PASSWORDS_NOT_COVERED : KEYS_NOT_COVERED);
    if (!values.values().every(isLong)) this.notes.add(SHORT_NOT_COVERED);
  }

  /** The fingerprints of remembered values that an object holds. They are compared only for a reader. */
  async #rememberedIn(data: readonly unknown[], sightOf: () => Sight): Promise<readonly string[]> {
    if (this.#remembered.length === 0 || sightOf() !== 'reads') return [];
    return this.#deps.marks.foundIn(data, this.#remembered);
  }

  /** A mark remembers a value that KV version 1 has overwritten, or whose versions are destroyed. */
  async #searchMarks(mount: LiveMount, tree: SecretTree): Promise<void> {
    const isWithheld = (fingerprint: string): boolean =>
      isBuried(fingerprint) || this.#withheldFingerprints.has(fingerprint);
    const { marks } = this.#deps;
    const { view } = mount.context;
    for await (const { name, shared, hasBuried } of marks.withAny(view, this.leaked.fingerprints)) {
      const secret = { mount, tree, name };
      const isReadable = (hasBuried || shared.some(isWithheld)) && (await this.isReadable(secret));
      if (hasBuried && !isReadable && (await marks.active(secret, view))) this.gaps.add(MARKED_BY_READER);
      for (const fingerprint of shared)
        if (isReadable || !isWithheld(fingerprint)) this.secretAt(secret).fingerprints.add(fingerprint);
    }
  }

  async #searchSecret(secret: StoredSecret): Promise<void> {
    const { mount, tree, name } = secret;
    const whole = await tree.take(mount.context.view, name);
    if (!whole) return;
    let sight: Sight | undefined;
    const sightOf = (): Sight => (sight ??= this.#readsAll(secret, whole) ? 'reads' : 'none');
    this.#noteLimit(sightOf);
    this.#noteStrictness(sightOf, this.#hasGuesses || this.leaked.hasPasswords ? COMPARED_STRICTLY : undefined);
    for (const version of whole.versions) await this.#searchVersion(secret, version, sightOf);
    const allData = whole.versions.map(({ data }) => data);
    for (const fingerprint of await this.#rememberedIn(allData, sightOf))
      this.secretAt(secret).fingerprints.add(fingerprint);
    if (!whole.customMetadata) return;
    const [dataPath, path = dataPath] = tree.readPaths(name);
    const sightOfMetadata = (): Sight => (readsAtOnce(this.#caller, mount, path) ? 'reads' : 'none');
    if (await this.#holdsAnywhere(leavesOf(whole.customMetadata), sightOfMetadata))
      this.configurations.push({ kind: 'note', namespace: mount.entry.namespace, path: mount.prefix + path, secret });
  }

  async #searchVersion(
    secret: StoredSecret,
    { version, createdMs, createdBy, data }: SecretVersion,
    sightOf: () => Sight,
  ): Promise<void> {
    for (const leaf of leavesOf(data)) {
      const turn = loopShare();
      if (turn) await turn;
      const matches = this.#matcher.matchesIn(leaf, sightOf);
      if (matches.values.length === 0) continue;
      const copy = this.secretAt(secret);
      for (const value of matches.values) {
        const fingerprint = this.#deps.marks.fingerprintOf(value);
        copy.fingerprints.add(matches.buried.includes(value) ? buriedFingerprint(fingerprint) : fingerprint);
      }
      copy.keys.add(leaf.key);
      if (secret.tree.rotatable) copy.keyValues.push(data?.[leaf.key]);
      if (copy.versions.at(-1)?.version !== version)
        copy.versions.push({ version, createdMs, ...(createdBy && { createdBy }) });
    }
  }

  #holdsValue(leaves: readonly Leaf[], sightOf: () => Sight): boolean {
    this.#noteLimit(sightOf);
    return leaves.some((leaf) => this.#matcher.matchesIn(leaf, sightOf).values.length > 0);
  }

  /** For an object with texts of any form. */
  async #holdsAnywhere(leaves: readonly Leaf[], sightOf: () => Sight): Promise<boolean> {
    if (leaves.length === 0) return false;
    this.#noteStrictness(sightOf, this.leaked.hasPasswords ? SETTINGS_COMPARED_STRICTLY : undefined);
    if (this.#holdsValue(leaves, sightOf)) return true;
    const texts = leaves.map(({ text }) => text);
    return (await this.#rememberedIn([texts], sightOf)).length > 0;
  }

  async #searchHolder(holder: Holder): Promise<void> {
    const { kind, namespace, path, id, record, isStaticRole = false } = holder;
    const leaves = leavesOf(record).filter(({ name }) => !isStaticRole || STATEMENTS.test(name));
    if (await this.#holdsAnywhere(leaves, () => sightOfHolder(this.#caller, holder)))
      this.configurations.push({ kind, namespace, path, id });
  }

  #searchStaticRole(mount: LiveMount, { role, path, values }: StaticCredentials): void {
    const leaves = values.map((text) => ({ key: 'password', name: 'password', text }));
    // A reader does not get the password of a user who is not served.
    const sightOf = (): Sight => (readsAtOnce(this.#caller, mount, path) ? 'administers' : 'none');
    if (this.#holdsValue(leaves, sightOf)) this.roleAt(mount, role, path).isCurrent = true;
  }
}
