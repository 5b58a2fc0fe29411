import { useQueries } from '@tanstack/react-query';
import { useCapabilities } from '../../api/capabilities.ts';
import { useMounts } from '../../api/mounts.ts';
import { authoritiesQuery } from '../../certificates/authorities.ts';
import type { Authority } from '../../certificates/authorities.ts';
import { listPath, renewalsQuery } from '../../certificates/use-certificates.ts';
import type { Certificate } from '../../certificates/use-certificates.ts';

const MOUNTS_MAX = 20;
/** Without access to the server's index, each certificate takes a request. */
const UNINDEXED_MAX = 2;
/** A token does not see every mount, so only a rule for any mount shows that all certificates were checked. */
const ANY_MOUNT = '*/';

interface EndingCertificates {
  readonly authorities: readonly Authority[];
  /** Those that expire within 30 days and have no successor, without the CAs. */
  readonly certificates: readonly Certificate[];
  readonly checked: readonly string[];
  readonly unchecked: readonly string[];
  /** Every mount of the namespace was checked. */
  readonly isComplete: boolean;
  readonly isPending: boolean;
  readonly error: Error | null;
}

/** What expires in the first PKI mounts, as far as the token may list it. */
export function useEndingCertificates(): EndingCertificates {
  const mounts = useMounts();
  const all = (mounts.data ?? []).filter(({ type }) => type === 'pki').map(({ path }) => path);
  const pki = all.slice(0, MOUNTS_MAX);
  const serialsPath = (mount: string): string => `${mount}certs/`;
  const { mayAtOnce, known, error } = useCapabilities([...[ANY_MOUNT, ...pki].map(listPath), ...pki.map(serialsPath)]);
  const isIndexed = (path: string): boolean => mayAtOnce(listPath(path), 'list');
  const unindexed = pki.filter((path) => !isIndexed(path) && mayAtOnce(serialsPath(path), 'list'));
  const listed = [...pki.filter(isIndexed), ...unindexed.slice(0, UNINDEXED_MAX)];
  const lists = useQueries({ queries: listed.map((path) => renewalsQuery(path, isIndexed(path))) });
  const checked = listed.filter((_, at) => !lists[at]?.data?.isPartial);
  // The issuers of a mount are public.
  const issuers = useQueries({ queries: pki.map(authoritiesQuery) });
  const authorities = issuers.flatMap(({ data = [] }) => data);
  const queries = [mounts, ...lists, ...issuers];
  return {
    authorities,
    certificates: lists
      .flatMap(({ data }) => data?.certificates ?? [])
      .filter(({ serial }) => !authorities.some((authority) => authority.serial === serial)),
    checked,
    unchecked: all.filter((path) => !checked.includes(path)),
    isComplete: checked.length === all.length && mayAtOnce(listPath(ANY_MOUNT), 'list'),
    isPending: queries.some(({ isPending }) => isPending) || !(known || error),
    error: queries.find((query) => query.error)?.error ?? null,
  };
}
