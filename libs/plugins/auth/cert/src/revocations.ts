import { collection } from '@coffer/sdk';
import type { ReadableView } from '@coffer/sdk';
import { normalizedName } from '@coffer/x509';
import type { Link } from './judge-client.work.ts';

/** A revocation list, without what nobody asks for. */
export interface StoredList {
  readonly issuerName: string;
  /** Decimal. */
  readonly serialNumbers: readonly string[];
  /** Where it is fetched anew; undefined for one that an operator has sent. */
  readonly url?: string;
  /** When that is due, in milliseconds since 1970; left out where the list does not say. */
  readonly nextUpdateMs?: number;
  /** When it was issued. Optional in stored records, and imported lists lack it. */
  readonly thisUpdateMs?: number;
  /** For a list without `thisUpdateMs`: when its refresh first failed. */
  readonly failingSinceMs?: number;
}

/** The `issuerName` of an imported CRL: Vault stores only the serial numbers, and applies them to every issuer. */
export const ANY_ISSUER = '';

export const lists = collection<StoredList>('crls/');

/** A certificate revocation list that logins are checked against, and that could not be refreshed. */
export interface OverdueCrl {
  /** Below the mount. */
  readonly path: string;
  /** In milliseconds since 1970, like the next. */
  readonly sinceMs: number;
  /** From when on logins fail; Infinity if they never do. */
  readonly deniedMs: number;
}

interface IssuerLists {
  readonly serialNumbers: Set<string>;
  /** Those that can become overdue. */
  readonly deadlines: OverdueCrl[];
}

/** A CRL is fetched about once a minute after its nextUpdate. */
const REFRESH_GRACE_MS = 5 * 60_000;
const DAY_MS = 24 * 60 * 60_000;

/**
 * When a CRL is overdue, and when logins fail: once it is overdue by its validity period, and by at least a day. If
 * that period is unknown, the day starts with the first failed refresh, so that the condition always comes first.
 *
 * @returns undefined for a CRL that never expires, such as an uploaded one
 */
export function deadlineOf(name: string, list: StoredList): OverdueCrl | undefined {
  const { url, thisUpdateMs, nextUpdateMs, failingSinceMs } = list;
  const dueMs = thisUpdateMs === undefined ? failingSinceMs : nextUpdateMs;
  if (url === undefined || dueMs === undefined) return undefined;
  const validityMs = dueMs - (thisUpdateMs ?? dueMs);
  return { path: `crls/${name}`, sinceMs: dueMs + REFRESH_GRACE_MS, deniedMs: dueMs + Math.max(validityMs, DAY_MS) };
}

export const overdueError = ({ path }: OverdueCrl): string =>
  `${path} is overdue, so later revocations are unknown: repair its URL, delete it, or set deny_overdue_crl=false`;

export const overdueWarning = ({ path }: OverdueCrl): string =>
  `${path} is past its nextUpdate and no newer CRL could be fetched, so later revocations are not checked`;

/** Numbers that were taken back, by authority: the lists may be long, and each login looks. */
export class Revocations {
  readonly #view: ReadableView;
  #byIssuer: Promise<Map<string, IssuerLists>> | undefined;

  /** @param view of the mount, not of a request: logins share what is read */
  constructor(view: ReadableView) {
    this.#view = view;
  }

  /** A list has changed. Whoever reads them just now still gets the old ones, and nobody after that. */
  forget(): void {
    this.#byIssuer = undefined;
  }

  /** Whether one of the certificates was taken back by its own authority. */
  async holdOne(chain: readonly Link[]): Promise<boolean> {
    const byIssuer = await this.#read();
    if (byIssuer.size === 0) return false;
    return chain.some(({ issuerName, serialNumber }) =>
      [issuerName, ANY_ISSUER].some((name) => byIssuer.get(normalizedName(name))?.serialNumbers.has(serialNumber)),
    );
  }

  /** The overdue CRLs, or those that apply to a chain. The first is the one that denies logins first. */
  async overdue(nowMs: number, chain?: readonly Link[]): Promise<readonly OverdueCrl[]> {
    const byIssuer = await this.#read();
    if (byIssuer.size === 0) return [];
    const issuers = chain
      ? [ANY_ISSUER, ...chain.map(({ issuerName }) => issuerName)].map(normalizedName)
      : [...byIssuer.keys()];
    return issuers
      .flatMap((issuer) => byIssuer.get(issuer)?.deadlines ?? [])
      .filter(({ sinceMs }) => sinceMs <= nowMs)
      .sort((a, b) => a.deniedMs - b.deniedMs);
  }

  #read(): Promise<Map<string, IssuerLists>> {
    const reading = (this.#byIssuer ??= read(this.#view));
    // What cannot be read is read again for the next login.
    return reading.catch((error: unknown) => {
      if (this.#byIssuer === reading) this.forget();
      throw error;
    });
  }
}

async function read(view: ReadableView): Promise<Map<string, IssuerLists>> {
  const byIssuer = new Map<string, IssuerLists>();
  for (const name of await lists.list(view)) {
    const list = await lists.get(view, name);
    if (!list) continue;
    const issuer = normalizedName(list.issuerName);
    const known = byIssuer.get(issuer) ?? { serialNumbers: new Set<string>(), deadlines: [] };
    for (const serialNumber of list.serialNumbers) known.serialNumbers.add(serialNumber);
    const deadline = deadlineOf(name, list);
    if (deadline) known.deadlines.push(deadline);
    byIssuer.set(issuer, known);
  }
  return byIssuer;
}
