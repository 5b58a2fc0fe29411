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
}

/** The `issuerName` of an imported CRL: Vault stores only the serial numbers, and applies them to every issuer. */
export const ANY_ISSUER = '';

export const lists = collection<StoredList>('crls/');

interface IssuerLists {
  readonly serialNumbers: Set<string>;
  /** The earliest `staleFromMs` of its lists. */
  readonly staleMs: number;
  /** The earliest `deniedFromMs`. */
  readonly deniedMs: number;
}

/** A CRL is fetched about once a minute after its nextUpdate. */
const REFRESH_GRACE_MS = 5 * 60_000;

/** From when on a CRL with a URL is overdue, in milliseconds since 1970. */
export const staleFromMs = ({ url, nextUpdateMs }: StoredList): number =>
  url === undefined || nextUpdateMs === undefined ? Infinity : nextUpdateMs + REFRESH_GRACE_MS;

/** `deny_overdue_crl` also covers an uploaded CRL, and an imported one whose URL was never fetched. */
export const deniedFromMs = ({ issuerName, url, nextUpdateMs = Infinity }: StoredList): number =>
  issuerName === ANY_ISSUER && url !== undefined ? 0 : nextUpdateMs + REFRESH_GRACE_MS;

export const OVERDUE_ERROR = 'the CRL is past its nextUpdate or was never fetched, and deny_overdue_crl is set';

export const STALE_WARNING =
  'the CRL is past its nextUpdate and no newer one could be fetched, so later revocations are not checked; set deny_overdue_crl to fail instead';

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
    return chain.some(({ issuerName, serialNumber }) =>
      [issuerName, ANY_ISSUER].some((name) => byIssuer.get(normalizedName(name))?.serialNumbers.has(serialNumber)),
    );
  }

  /** Whether a CRL that applies to the chain is overdue. */
  async isStale(chain: readonly Link[], nowMs: number, limit: 'staleMs' | 'deniedMs' = 'staleMs'): Promise<boolean> {
    const byIssuer = await this.#read();
    const names = [ANY_ISSUER, ...chain.map(({ issuerName }) => issuerName)];
    return names.some((name) => (byIssuer.get(normalizedName(name))?.[limit] ?? Infinity) <= nowMs);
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
    const known = byIssuer.get(normalizedName(list.issuerName));
    const { serialNumbers = new Set<string>(), staleMs = Infinity, deniedMs = Infinity } = known ?? {};
    for (const serialNumber of list.serialNumbers) serialNumbers.add(serialNumber);
    byIssuer.set(normalizedName(list.issuerName), {
      serialNumbers,
      staleMs: Math.min(staleMs, staleFromMs(list)),
      deniedMs: Math.min(deniedMs, deniedFromMs(list)),
    });
  }
  return byIssuer;
}
