/* Finds the issuers, in all mounts of the cluster, whose chains pass through a revoked certificate. */
import { loopShare } from '@coffer/kernel';
import type { ReadableView } from '@coffer/sdk';
import { findRevocation } from '../inventory/certificate-store.ts';
import { idsOfAuthority } from '../issuers/authority.ts';
import { findSigner, normalizedNames } from '../issuers/issuer-chain.ts';
import { isSelfSigned, issuersForChains } from '../issuers/issuers.ts';
import type { FoundIssuer, RevokedInChain } from '../issuers/issuers.ts';
import { keys } from '../issuers/keys.ts';
import { serialTextOf, toSerialKey } from '../pki.ts';
import type { Pki } from '../pki.ts';
import { lists } from './list-store.ts';

/** A mount, with the state of it that is searched. */
export interface SearchedMount {
  readonly pki: Pki;
  readonly view: ReadableView;
}

/** An issuer of any mount. */
export interface MountedIssuer extends FoundIssuer, SearchedMount {
  /** Whether the mount has its private key. Anybody can import a certificate, so only such a mount speaks for a CA. */
  readonly hasKey: boolean;
}

/** An issuer whose `revokedInChain` is out of date, with the right value. */
export interface ChainChange {
  readonly found: MountedIssuer;
  readonly revokedInChain: RevokedInChain | undefined;
}

/** A revocation that a dry run takes for done. */
export interface AssumedRevocation {
  readonly pki: Pki;
  /** DER as base64. */
  readonly certificate: string;
}

/**
 * An imported key was checked against its public key. Of a managed key, the mount knows only what the provider claims,
 * until that has signed a CRL: its signatures are verified.
 */
async function hasKey(view: ReadableView, { id, issuer }: FoundIssuer): Promise<boolean> {
  const key = issuer.keyId === '' ? undefined : await keys.get(view, issuer.keyId);
  if (!key) return false;
  return !key.managedKey || lists.has(view, id);
}

/** One search. A mount that cannot be read is left out, so that it hinders no other: see `errors`. */
export class ChainSearch {
  readonly issuers: MountedIssuer[] = [];
  /** By the mounts that could not be read. */
  readonly errors = new Map<Pki, unknown>();
  readonly #assumed: AssumedRevocation | undefined;
  #bySubject = new Map<string, MountedIssuer[]>();
  readonly #authorityIds = new Map<MountedIssuer, readonly string[]>();
  readonly #results = new Map<MountedIssuer, RevokedInChain | undefined>();

  private constructor(assumed: AssumedRevocation | undefined) {
    this.#assumed = assumed;
  }

  /** Reads the issuers of the mounts. */
  static async of(mounts: readonly SearchedMount[], assumed?: AssumedRevocation): Promise<ChainSearch> {
    const search = new ChainSearch(assumed);
    for (const mount of mounts) {
      await loopShare();
      try {
        for (const found of await issuersForChains(mount.view))
          search.issuers.push({ ...found, ...mount, hasKey: await hasKey(mount.view, found) });
      } catch (error) {
        search.errors.set(mount.pki, error);
      }
    }
    search.#bySubject = Map.groupBy(search.issuers, ({ certificate }) => normalizedNames(certificate).subject);
    return search;
  }

  /** @param only the mount whose issuers are checked. Default: all */
  async changes(only?: Pki): Promise<readonly ChainChange[]> {
    const changes: ChainChange[] = [];
    for (const found of this.issuers) {
      if (only && found.pki !== only) continue;
      const revokedInChain = await this.#revokedInChain(found);
      const before = found.issuer.revokedInChain;
      if (revokedInChain?.serial !== before?.serial || revokedInChain?.isOwn !== before?.isOwn)
        changes.push({ found, revokedInChain });
    }
    return changes;
  }

  async #revokedInChain(found: MountedIssuer): Promise<RevokedInChain | undefined> {
    if (this.#results.has(found)) return this.#results.get(found);
    // This entry ends the search where cross-signed CAs form a cycle.
    this.#results.set(found, undefined);
    await loopShare();
    const result = await this.#search(found);
    this.#results.set(found, result);
    return result;
  }

  async #search(found: MountedIssuer): Promise<RevokedInChain | undefined> {
    const before = found.issuer.revokedInChain;
    // A revocation is final, also once the mount that made it is gone.
    if (before?.isOwn) return before;
    // Clients trust a root whatever a CRL says.
    if (isSelfSigned(found.certificate)) return undefined;
    const signers = await this.#signersOf(found);
    for (const signer of signers)
      if (signer.hasKey && (await this.#hasRevoked(signer, found)))
        return { serial: serialTextOf(found.certificate), isOwn: true };
    const parents = parentsAmong(signers, found);
    if (parents.length === 0) return before;
    let above: RevokedInChain | undefined;
    for (const parent of parents) {
      above = await this.#revokedInChain(parent);
      if (!above) return undefined;
    }
    return above && { serial: above.serial, isOwn: false };
  }

  /** Returns the issuers whose key has signed the certificate, if they are in its mount or have that key. */
  async #signersOf({ pki, certificate }: MountedIssuer): Promise<readonly MountedIssuer[]> {
    const { authorityKeyId } = certificate;
    const signers: MountedIssuer[] = [];
    for (const one of this.#bySubject.get(normalizedNames(certificate).issuer) ?? []) {
      if (one.pki !== pki && !one.hasKey) continue;
      // Many tenants may give their CAs one name, and this is cheaper than a signature.
      const { subjectKeyId } = one.certificate;
      if (authorityKeyId && subjectKeyId && Buffer.compare(authorityKeyId, subjectKeyId) !== 0) continue;
      if (await findSigner(certificate, [one])) signers.push(one);
    }
    return signers;
  }

  async #hasRevoked(signer: MountedIssuer, { issuer, certificate }: MountedIssuer): Promise<boolean> {
    if (this.#assumed?.pki === signer.pki && this.#assumed.certificate === issuer.certificate) return true;
    try {
      const ids = this.#authorityIds.get(signer) ?? (await idsOfAuthority(signer.view, signer.issuer));
      this.#authorityIds.set(signer, ids);
      return (await findRevocation(signer.view, ids, toSerialKey(serialTextOf(certificate)))) !== undefined;
    } catch (error) {
      this.errors.set(signer.pki, error);
      return false;
    }
  }
}

/**
 * Returns the signers through which clients reach a root. Those in the issuer's own mount come first, since they make
 * up its `ca_chain`. An expired one is no way around a revoked one.
 */
function parentsAmong(signers: readonly MountedIssuer[], { pki }: MountedIssuer): readonly MountedIssuer[] {
  const nowMs = pki.mount.clock.nowMs();
  const valid = signers.filter(({ certificate }) => certificate.notAfterMs > nowMs);
  const own = valid.filter((signer) => signer.pki === pki);
  return own.length > 0 ? own : valid;
}
