import { queryOptions, useQueries } from '@tanstack/react-query';
import { askData, askList, askNames } from '../api/ask.ts';
import { useCapabilities } from '../api/capabilities.ts';
import { useMounts } from '../api/mounts.ts';
import { nowMs } from '../clock.ts';
import type { KeyInfo } from '@coffer/api-types';

/** A certificate that was given out, and is good. */
export interface Certificate {
  readonly mount: string;
  readonly serial: string;
  /** Common name, or the first of the names for DNS; its number if it has neither. */
  readonly name: string;
  readonly issuer: string;
  readonly fromMs: number;
  readonly toMs: number;
  readonly isCa: boolean;
}

/** What a list says of a certificate. */
type Overview = KeyInfo<'LIST {pki}/certs/expiring'>;

/** As many as the server lists at once. */
export const LISTED_MAX = 1000;

export const listPath = (mount: string): string => `${mount}certs/expiring`;

const certificateOf = (mount: string, serial: string, told: Overview): Certificate => ({
  mount,
  serial,
  name: told.common_name || (told.dns_names?.[0] ?? serial),
  issuer: /(?:^|,)CN=([^,]*)/.exec(told.issuer)?.[1] ?? told.issuer,
  fromMs: Date.parse(told.not_before),
  toMs: Date.parse(told.not_after),
  isCa: told.is_ca,
});

/** The last part of a lifetime, in which a certificate should have been renewed. */
const LAST_PART = 1 / 4;

export const isEnding = ({ fromMs, toMs }: Certificate, now: number): boolean =>
  toMs - now < (toMs - fromMs) * LAST_PART;

async function listCertificates(
  mount: string,
  filter: { readonly within: string | number; readonly last?: boolean },
  signal: AbortSignal,
): Promise<readonly Certificate[]> {
  const fields = { pki: mount, limit: LISTED_MAX, ...filter };
  const { key_info: info = {} } = await askList('LIST {pki}/certs/expiring', fields, { signal });
  return Object.entries(info).map(([serial, told]) => certificateOf(mount, serial, told));
}

/** Without the server's index, each certificate takes a request. */
const READ_MAX = 50;

type Listing = Pick<CertificateList, 'certificates' | 'isPartial'>;

/** For policies written for Vault, which grant only the list of serial numbers. Anybody may read a certificate. */
async function readCertificates(mount: string, signal: AbortSignal): Promise<Listing> {
  const serials = await askNames('LIST {pki}/certs', { pki: mount, limit: READ_MAX + 1 }, { signal });
  const { factsOf } = await import('./certificate.ts');
  const read = serials.slice(0, READ_MAX).map(async (serial) => {
    const stored = await askData('GET {pki}/cert/{serial}', { pki: mount, serial }, { signal });
    const facts = factsOf(stored.certificate);
    return stored.revocation_time ? [] : [{ ...facts, name: facts.name || serial, mount, serial }];
  });
  return { certificates: (await Promise.all(read)).flat(), isPartial: serials.length > READ_MAX };
}

const certificatesQuery = (mount: string, isIndexed: boolean) =>
  queryOptions({
    queryKey: ['certificates', mount, isIndexed],
    queryFn: async ({ signal }): Promise<Listing> => {
      if (!isIndexed) return readCertificates(mount, signal);
      const certificates = await listCertificates(mount, { within: 0 }, signal);
      return { certificates, isPartial: certificates.length === LISTED_MAX };
    },
    staleTime: 60_000,
  });

const RENEWAL_SECONDS = 30 * 86_400;

async function readRenewals(mount: string, isIndexed: boolean, signal: AbortSignal): Promise<Listing> {
  if (isIndexed) {
    const certificates = await listCertificates(mount, { within: RENEWAL_SECONDS, last: true }, signal);
    return { certificates, isPartial: certificates.length === LISTED_MAX };
  }
  const { certificates: all, isPartial } = await readCertificates(mount, signal);
  const certificates = all
    .filter(({ toMs }) => toMs > nowMs() && toMs < nowMs() + RENEWAL_SECONDS * 1000)
    .filter(({ name, toMs }) => !all.some((other) => other.name === name && other.toMs > toMs));
  return { certificates, isPartial };
}

/** Those that expire within 30 days and have no successor. The server compares many for this, so it is read rarely. */
export const renewalsQuery = (mount: string, isIndexed: boolean) =>
  queryOptions({
    queryKey: ['certificates', mount, 'renewals', isIndexed],
    queryFn: ({ signal }) => readRenewals(mount, isIndexed, signal),
    staleTime: 600_000,
    refetchInterval: 600_000,
  });

export interface CertificateList {
  /** What ends first comes first. */
  readonly certificates: readonly Certificate[];
  /** The paths that were listed, one for each mount. */
  readonly sources: readonly string[];
  /** Mounts whose certificates the session may not list. */
  readonly unlisted: readonly string[];
  /** There may be more. */
  readonly isPartial: boolean;
  readonly isPending: boolean;
  readonly error: Error | null;
}

/** The valid certificates of one PKI mount or of all, as far as the session may list them. */
export function useCertificates(only?: string): CertificateList {
  const { data: all = [], isPending, error } = useMounts();
  const mounts = all.filter(({ type, path }) => type === 'pki' && path === (only ?? path)).map(({ path }) => path);
  const listPaths = (mount: string): readonly string[] => [`${listPath(mount)}/`, `${mount}certs/`];
  const access = useCapabilities(mounts.flatMap(listPaths));
  const sourceOf = (mount: string): string | undefined =>
    listPaths(mount)
      .find((path) => access.may(path, 'list'))
      ?.slice(0, -1);
  const lists = useQueries({
    queries: mounts.filter(sourceOf).map((mount) => certificatesQuery(mount, sourceOf(mount) === listPath(mount))),
  });
  return {
    certificates: lists
      .flatMap(({ data }) => data?.certificates ?? [])
      .filter(({ toMs }) => toMs > nowMs())
      .sort((a, b) => a.toMs - b.toMs),
    sources: mounts.flatMap((mount) => sourceOf(mount) ?? []),
    unlisted: mounts.filter((mount) => !sourceOf(mount)),
    isPartial: lists.some(({ data }) => data?.isPartial),
    isPending:
      isPending || (mounts.length > 0 && !access.known && !access.error) || lists.some((list) => list.isPending),
    error: error ?? access.error ?? lists.find((list) => list.error)?.error ?? null,
  };
}
