import type { Located, Route } from '@coffer/core-api';
import { loopShare } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import type { CredentialSource, CredentialState, IssuedCredential, JsonObject } from '@coffer/sdk';
import type { Investigation } from './investigation.ts';
import type { Issuance, PathAccess } from './path-accesses.ts';

/** A credential that a leaked token obtained from a path with `PathTraits.issues`. */
export interface FoundCredential {
  readonly kind: IssuedCredential;
  readonly route: Route;
  readonly issuance: Issuance;
  /** Undefined if its mount does not list it. */
  readonly id: string | undefined;
}

type Evidence = Pick<Investigation, 'accesses' | 'mounts' | 'family' | 'wrappings'>;

/** Identifies logged credentials, by comparing the HMACs of their IDs with those of the IDs in their mounts. */
export class IssuedCredentials {
  readonly #evidence: Evidence;
  readonly #clock: Clock;
  readonly #found = new Map<Issuance, FoundCredential>();

  constructor(evidence: Evidence, clock: Clock) {
    this.#evidence = evidence;
    this.#clock = clock;
  }

  values(): Iterable<FoundCredential> {
    return this.#found.values();
  }

  /** Takes in new accesses, and adds the tokens that logged in with their credentials to the family. */
  async update(): Promise<void> {
    const { accesses, mounts, family } = this.#evidence;
    for (const access of accesses.values()) {
      const route = access.issuances && (await mounts.routeOf(access));
      const kind = route?.path?.issues;
      if (!route || typeof kind !== 'object') continue;
      const fresh = new Map<Issuance, string>();
      for (const issuance of access.issuances ?? []) {
        const logged = this.#loggedId(kind, issuance);
        if (logged === undefined) continue;
        if (kind.loginField !== undefined) family.addLogins(logged, issuance.token);
        if (!this.#found.has(issuance)) fresh.set(issuance, family.hmacOf(logged));
      }
      const ids = await this.#storedIds(kind, route, new Set(fresh.values()));
      for (const [issuance, hmac] of fresh) {
        const id = ids.get(hmac);
        this.#found.set(issuance, { kind, route, issuance, id });
        if (id !== undefined && kind.serialNumber) family.addCertificate(kind.serialNumber(id), issuance.token);
      }
    }
  }

  /** Whether the credential of each request is identified, and logins with it could be followed in the logs. */
  accountsFor({ issuances = [], count }: PathAccess): boolean {
    const isTraced = (issuance: Issuance): boolean => {
      const kind = this.#found.get(issuance)?.kind;
      if (!kind || kind.loginField === undefined || issuance.showsSecret) return kind !== undefined;
      const unwrapping = this.#evidence.wrappings.unwrappingOf(issuance.wrapped);
      return unwrapping ? unwrapping.issuedSecrets !== undefined : issuance.wrapped !== undefined;
    };
    return issuances.length === count && issuances.every(isTraced);
  }

  async stateOf({ kind, route, issuance, id }: FoundCredential): Promise<CredentialState> {
    return id === undefined ? kind.unlisted : kind.state(this.sourceOf(route), id, issuance.wrapped?.expiresMs);
  }

  revocationOf({ kind, route, id = '' }: FoundCredential): Located & { readonly data: JsonObject } {
    const { path, data } = kind.revocation(this.sourceOf(route), id);
    return { namespace: route.mount.entry.namespace, path: route.mount.prefix + path, data };
  }

  sourceOf({ mount, captures }: Route): CredentialSource {
    const { certificateLogins } = this.#evidence.mounts;
    return { view: mount.context.view, captures, nowMs: this.#clock.nowMs(), certificateLogins };
  }

  #loggedId({ idField, isIdInRequest }: IssuedCredential, issuance: Issuance): string | undefined {
    if (isIdInRequest) return issuance.sentIds?.[idField];
    const { returnedIds } = this.#evidence.wrappings.unwrappingOf(issuance.wrapped) ?? issuance;
    return returnedIds?.[idField] ?? issuance.wrappedId;
  }

  async #storedIds(kind: IssuedCredential, route: Route, hmacs: ReadonlySet<string>): Promise<Map<string, string>> {
    const found = new Map<string, string>();
    for (let after: string | undefined; found.size < hmacs.size;) {
      const page = await kind.ids(this.sourceOf(route), after);
      if (page.length === 0) break;
      for (const id of page) {
        await loopShare();
        const hmac = this.#evidence.family.hmacOf(id);
        if (hmacs.has(hmac)) found.set(hmac, id);
      }
      after = page.at(-1);
    }
    return found;
  }
}
