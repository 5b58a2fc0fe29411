import { queryOptions, useQueries } from '@tanstack/react-query';
import { askList } from '../api/ask.ts';
import { useCapabilities } from '../api/capabilities.ts';
import { useMounts } from '../api/mounts.ts';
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

/** The certificates of a mount: what ends first comes first. */
export const certificatesQuery = (mount: string) =>
  queryOptions({
    queryKey: ['certificates', mount],
    queryFn: ({ signal }) => listCertificates(mount, { within: 0 }, signal),
    staleTime: 60_000,
  });

/** Those that expire within 30 days and have no successor. The server compares many for this, so it is read rarely. */
export const renewalsQuery = (mount: string) =>
  queryOptions({
    queryKey: ['certificates', mount, 'renewals'],
    queryFn: ({ signal }) => listCertificates(mount, { within: '720h', last: true }, signal),
    staleTime: 600_000,
    refetchInterval: 600_000,
  });

export interface CertificateList {
  /** What ends first comes first. */
  readonly certificates: readonly Certificate[];
  /** Mounts whose certificates the session may list. */
  readonly mounts: readonly string[];
  /** There may be more, which end later. */
  readonly isPartial: boolean;
  readonly isPending: boolean;
  readonly error: Error | null;
}

/** The certificates of all mounts of type `pki`, as far as the session may list them. */
export function useCertificates(): CertificateList {
  const { data: all = [], isPending } = useMounts();
  const paths = all.filter(({ type }) => type === 'pki').map(({ path }) => path);
  const { may, known } = useCapabilities(paths.map(listPath));
  const mounts = paths.filter((path) => may(listPath(path), 'list'));
  const lists = useQueries({ queries: mounts.map(certificatesQuery) });
  return {
    certificates: lists.flatMap(({ data = [] }) => data).sort((a, b) => a.toMs - b.toMs),
    mounts,
    isPartial: lists.some(({ data }) => data?.length === LISTED_MAX),
    isPending: isPending || (paths.length > 0 && !known) || lists.some((list) => list.isPending),
    error: lists.find(({ error }) => error)?.error ?? null,
  };
}
