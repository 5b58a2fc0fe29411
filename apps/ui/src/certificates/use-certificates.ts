import { queryOptions, useQueries } from '@tanstack/react-query';
import { ApiError } from '../api/api-error.ts';
import { askData, askList, askNames } from '../api/ask.ts';
import { useCapabilities } from '../api/capabilities.ts';
import { useMounts } from '../api/mounts.ts';
import { nowMs } from '../clock.ts';
import { commonNameOf } from './names.ts';
import type { KeyInfo } from '@coffer/api-types';

/** A certificate that was issued. */
export interface Certificate {
  readonly mount: string;
  readonly serial: string;
  /** Common name, or the first of the names for DNS; its number if it has neither. */
  readonly name: string;
  readonly issuer: string;
  readonly fromMs: number;
  readonly toMs: number;
  readonly isCa: boolean;
  /** Absent unless it is revoked. */
  readonly revokedMs?: number;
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
  issuer: commonNameOf(told.issuer) ?? told.issuer,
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

/** Anybody may read a certificate. @returns undefined if the mount does not have it @throws ApiError */
export async function readCertificate(
  mount: string,
  serial: string,
  signal: AbortSignal,
): Promise<Certificate | undefined> {
  try {
    const stored = await askData('GET {pki}/cert/{serial}', { pki: mount, serial }, { signal });
    const { factsOf } = await import('./certificate.ts');
    const facts = factsOf(stored.certificate);
    const revocation = stored.revocation_time ? { revokedMs: stored.revocation_time * 1000 } : {};
    return { ...facts, ...revocation, name: facts.name || serial, mount, serial };
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return undefined;
    throw error;
  }
}

/** Reads the first `READ_MAX` of some serial numbers. @throws ApiError */
async function readEach(mount: string, serials: readonly string[], signal: AbortSignal): Promise<Listing> {
  const read = await Promise.all(serials.slice(0, READ_MAX).map((serial) => readCertificate(mount, serial, signal)));
  const certificates = read.filter((one) => one !== undefined);
  return { certificates, isPartial: certificates.length < serials.length };
}

/** For policies written for Vault, which grant only the list of serial numbers. */
async function readCertificates(mount: string, signal: AbortSignal): Promise<Listing> {
  const serials = await askNames('LIST {pki}/certs', { pki: mount, limit: READ_MAX + 1 }, { signal });
  const { certificates, isPartial } = await readEach(mount, serials, signal);
  return { certificates: certificates.filter(({ revokedMs }) => revokedMs === undefined), isPartial };
}

const revokedQuery = (mount: string) =>
  queryOptions({
    queryKey: ['certificates', mount, 'revoked'],
    queryFn: async ({ signal }): Promise<Listing> => {
      const serials = await askNames('LIST {pki}/certs/revoked', { pki: mount, limit: READ_MAX + 1 }, { signal });
      return readEach(mount, serials, signal);
    },
    staleTime: 60_000,
  });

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
  readonly mounts: readonly string[];
  /** The paths that were listed, one for each mount. */
  readonly sources: readonly string[];
  /** Mounts whose certificates the session may not list. */
  readonly unlisted: readonly string[];
  /** There may be more. */
  readonly isPartial: boolean;
  readonly isPending: boolean;
  readonly error: Error | null;
}

export const STATUSES = ['Valid', 'Revoked'] as const;
export type Status = (typeof STATUSES)[number];

/** The certificates of one PKI mount or of all, as far as the session may list them. */
export function useCertificates(status: Status, only?: string): CertificateList {
  const { data: all = [], isPending, error } = useMounts();
  const mounts = all.filter(({ type, path }) => type === 'pki' && path === (only ?? path)).map(({ path }) => path);
  const listPaths = (mount: string): readonly string[] =>
    status === 'Valid' ? [`${listPath(mount)}/`, `${mount}certs/`] : [`${mount}certs/revoked/`];
  const access = useCapabilities(mounts.flatMap(listPaths));
  const sourceOf = (mount: string): string | undefined =>
    listPaths(mount)
      .find((path) => access.may(path, 'list'))
      ?.slice(0, -1);
  const lists = useQueries({
    queries: mounts
      .filter(sourceOf)
      .map((mount) =>
        status === 'Valid' ? certificatesQuery(mount, sourceOf(mount) === listPath(mount)) : revokedQuery(mount),
      ),
  });
  return {
    certificates: lists
      .flatMap(({ data }) => data?.certificates ?? [])
      .filter(({ toMs }) => status === 'Revoked' || toMs > nowMs())
      .sort((a, b) => a.toMs - b.toMs),
    mounts,
    sources: mounts.flatMap((mount) => sourceOf(mount) ?? []),
    unlisted: mounts.filter((mount) => !sourceOf(mount)),
    isPartial: lists.some(({ data }) => data?.isPartial),
    isPending:
      isPending || (mounts.length > 0 && !access.known && !access.error) || lists.some((list) => list.isPending),
    error: error ?? access.error ?? lists.find((list) => list.error)?.error ?? null,
  };
}
