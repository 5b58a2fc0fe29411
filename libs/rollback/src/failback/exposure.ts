import { wasExternalType } from '@coffer/kernel';
import type { MountEntry } from '@coffer/core-api';
import { prefixOf } from '@coffer/core-router';
import { inTurns } from '../comparison/in-turns.ts';
import type { PresentState } from '../comparison/present-state.ts';
import { storedTerm } from '../comparison/stored-term.ts';
import type { RollbackDeps } from '../rollback-deps.ts';
import { accessKindOf, attribute } from './attribution.ts';
import type { Obtained, Withdrawal } from './attribution.ts';
import { afterBatchRecordsMs, batchFindings } from './batch-exposure.ts';
import { DerivedTokens } from './derived-tokens.ts';
import type { Promotion, Store } from './derived-tokens.ts';
import { Escalation } from './escalation.ts';
import { leaseFinding, tokenFinding } from './finding.ts';
import type { Finding } from './finding.ts';
import { declaresCredentials, mountFindings } from './mount-exposure.ts';
import type { Progress, StoredObject } from './stored-report.ts';

/** For all objects of one response. */
const CHECK_MS_MAX = 30_000;
const UNCHECKED: Finding = { text: 'anything: time ran out. Handle the objects before this one first', requests: [] };
const UNRECORDED: Finding = { text: 'credentials that it has issued without a lease', requests: [] };

const pathOf = (entry: MountEntry): string => entry.namespace.path + prefixOf(entry);

function cached<K, V>(cache: Map<K, V>, key: K, make: () => V): V {
  const value = cache.get(key) ?? make();
  cache.set(key, value);
  return value;
}

const storeOf = ({ barrier, raft }: RollbackDeps, { services }: PresentState): Store => ({
  keys: (range) => barrier.keys(range),
  getParsed: (key, parse) => barrier.getParsed(key, parse),
  termOf: (key) => storedTerm(raft, key),
  accessorKeyOf: (accessor) => services.tokens.accessorKeyOf(accessor),
});

/** Finds what withdrawn access may have obtained on the new primary. Reads each record once, when first needed. */
export class Exposure {
  readonly #deps: RollbackDeps;
  readonly #state: PresentState;
  readonly #escalation: Escalation;
  readonly #expiredByMs: number;
  readonly #endMs: number;
  readonly #derived = new Map<string, Promise<DerivedTokens>>();
  readonly #revokedLeases = new Map<DerivedTokens, Promise<Obtained['leases']>>();
  readonly #byMount = new Map<string, Promise<readonly Finding[]>>();

  /** @param expiredByMs a time that has passed on both sites */
  constructor(deps: RollbackDeps, state: PresentState, expiredByMs: number) {
    this.#deps = deps;
    this.#expiredByMs = expiredByMs;
    this.#state = state;
    this.#escalation = new Escalation(deps, state);
    this.#endMs = deps.clock.monotonicMs() + CHECK_MS_MAX;
  }

  /** @param nowMs by the primary's clock, after the object was found to be withdrawn. Undefined if unknown. */
  async of(
    object: StoredObject,
    before: Progress | undefined,
    nowMs: number | undefined,
  ): Promise<{ readonly findings: readonly Finding[]; readonly progress: Progress | undefined }> {
    const kind = accessKindOf(object);
    if (!kind || before?.isResolved || (await this.#isUnusedCertificate(object)))
      return { findings: [], progress: before };
    if (this.#deps.clock.monotonicMs() > this.#endMs) return { findings: [UNCHECKED], progress: before };
    const reaches = this.#reachOf(object);
    const logins = kind === 'issuing' ? [] : await this.#inMounts(object, 'auth', reaches);
    const isEscalated =
      before?.isEscalated === true ||
      logins.length > 0 ||
      (kind !== 'issuing' && (await this.#escalation.isPossible(object)));
    const [mount, entityIds] = [this.#state.mountOf(object.key), await this.#entityIds(object)];
    const withdrawnMs = before?.withdrawnMs ?? (await this.#date({ object, mount }, nowMs));
    const withdrawal = { object, kind, mount, untilMs: withdrawnMs ?? Infinity, isEscalated, reaches, entityIds };
    const findings = [
      ...(await batchFindings(this.#deps, this.#state, withdrawal)),
      ...logins,
      ...(await this.#tokensAndLeases(withdrawal)),
      ...(kind === 'issuing' ? [] : await this.#inMounts(object, 'secret', reaches)),
      ...((await this.#isUnrecorded(withdrawal)) ? [UNRECORDED] : []),
    ];
    // The access lasts as long as a login credential that it may have created.
    return {
      findings,
      progress: {
        isEscalated,
        isResolved: findings.length === 0,
        ...(logins.length === 0 && withdrawnMs !== undefined && { withdrawnMs }),
      },
    };
  }

  /** The state may hold later times than the present one: an earlier leader's clock may have been ahead. */
  async #date(withdrawn: Pick<Withdrawal, 'object' | 'mount'>, nowMs: number | undefined): Promise<number | undefined> {
    if (nowMs === undefined) return undefined;
    const { newestMs } = await this.#derivedSince(withdrawn.object);
    return Math.max(nowMs, newestMs, await afterBatchRecordsMs(this.#deps, this.#state, withdrawn));
  }

  #derivedSince(promotion: Promotion): Promise<DerivedTokens> {
    return cached(this.#derived, JSON.stringify([promotion.promotedMs, promotion.sharedTerm]), () =>
      DerivedTokens.read(storeOf(this.#deps, this.#state), this.#state.namespaces, promotion),
    );
  }

  async #isUnusedCertificate({ type }: StoredObject): Promise<boolean> {
    if (type !== 'certificate') return false;
    for (const entry of this.#state.mounts.values().filter(({ table }) => table === 'auth'))
      if ((await this.#state.typeOf(entry))?.paths.some(({ clientCertificates }) => clientCertificates) ?? true)
        return false;
    return true;
  }

  #reachOf({ type, name, key, namespace, paths }: StoredObject): Withdrawal['reaches'] {
    if (type === 'certificate') return () => true;
    const homes = type === 'namespace' ? [name] : [namespace, this.#state.mountOf(key)?.namespace.path ?? namespace];
    const overlaps = (path: string): boolean =>
      paths?.some((own) => path.startsWith(namespace + own) || (namespace + own).startsWith(path)) ?? true;
    // Access to these can be turned into any other.
    const isUnconfined = this.#state.namespaces.some(({ path }) =>
      ['auth/', 'sys/', 'identity/'].some((below) => overlaps(path + below)),
    );
    return isUnconfined ? (path) => homes.some((home) => path.startsWith(home)) : overlaps;
  }

  async #entityIds({ type, details }: StoredObject): Promise<Withdrawal['entityIds']> {
    const id = type === 'entity' ? details?.id : details?.entity_id;
    return typeof id === 'string' ? this.#state.services.identity.linkedIds(id) : undefined;
  }

  async #inMounts(
    { sharedTerm }: StoredObject,
    table: MountEntry['table'],
    reaches: Withdrawal['reaches'],
  ): Promise<readonly Finding[]> {
    const findings: Finding[] = [];
    for (const entry of this.#state.mounts.values()) {
      if (entry.table !== table || !reaches(pathOf(entry))) continue;
      const read = async (): Promise<readonly Finding[]> =>
        mountFindings(this.#deps, entry, await this.#state.typeOf(entry), sharedTerm, this.#expiredByMs);
      findings.push(...(await cached(this.#byMount, `${entry.uuid}/${String(sharedTerm)}`, read)));
    }
    return findings;
  }

  /** Deleting a role, a mount or a namespace ends neither certificates nor static passwords. */
  async #isUnrecorded({ object: { type, change, details }, kind, mount }: Withdrawal): Promise<boolean> {
    if (kind !== 'issuing') return type === 'namespace' && change === 'deleted';
    if (type === 'static-role') return true;
    if (type !== 'mount') return declaresCredentials(await this.#state.typeOf(mount));
    // The mount may have run the plugin of that name.
    if (wasExternalType('secret', String(details?.type))) return true;
    const engine = await this.#deps.plugins.engine('secret', String(details?.type));
    return !engine || declaresCredentials(engine);
  }

  async #tokensAndLeases(withdrawal: Withdrawal): Promise<readonly Finding[]> {
    const { object, kind, reaches } = withdrawal;
    const derived = await this.#derivedSince(object);
    const { certain, possible } = attribute(withdrawal, derived);
    const revoked = await cached(this.#revokedLeases, derived, () => this.#leasesOfRevokedBatchTokens(derived));
    return [
      ...(await this.#valid(certain)).map((finding) => ({ ...finding, isAttributed: true })),
      ...(await this.#valid(possible)),
      ...revoked
        .filter(({ namespace, path }) => kind !== 'issuing' && reaches(namespace.path + path))
        .map(leaseFinding),
    ];
  }

  async #leasesOfRevokedBatchTokens({ leases }: DerivedTokens): Promise<Obtained['leases']> {
    const { tokens } = this.#state.services;
    const found = [];
    for await (const lease of inTurns(leases)) {
      const token = lease.batchToken;
      if (!token) continue;
      if ((await tokens.isBatchRevoked(token)) || (await tokens.withdrawals.losesLeases(this.#deps.barrier, token)))
        found.push(lease);
    }
    return found;
  }

  async #valid({ tokens, leases }: Obtained): Promise<readonly Finding[]> {
    const findings = [];
    for (const token of tokens) {
      const hasEnded =
        token.type === 'batch' &&
        (token.expiresMs <= this.#expiredByMs || (await this.#state.services.tokens.isBatchRevoked(token)));
      if (!hasEnded) findings.push(tokenFinding(token));
    }
    return [...findings, ...leases.map(leaseFinding)];
  }
}
