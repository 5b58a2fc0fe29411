import type { InfiniteData, UseInfiniteQueryResult } from '@tanstack/react-query';
import { useInfiniteQuery } from '@tanstack/react-query';
import { askData } from '../api/ask.ts';
import type { Requests } from '../api/requests.ts';

/** A policy grants `sudo` there to who may see what everybody does. */
export const AUDIT_SEARCH = 'sys/internal/audit/search';

export const OUTCOMES = ['fine', 'refused', 'failed'] as const;

/** The outcomes as the UI names them. */
export const OUTCOME_LABELS = { fine: 'Succeeded', refused: 'Denied', failed: 'Failed' } as const;

/** What may stand in the address of the page: nothing secret. Times are in RFC 3339. */
export interface AuditQuestion {
  readonly path?: string | undefined;
  readonly operation?: string | undefined;
  readonly name?: string | undefined;
  readonly address?: string | undefined;
  readonly outcome?: string | undefined;
  readonly since?: string | undefined;
  readonly until?: string | undefined;
  readonly request?: string | undefined;
}

/** One request with its answer, as an audit device wrote it down. Secrets in it are hashes. */
export interface AuditEntry {
  readonly node_id: string;
  readonly outcome: (typeof OUTCOMES)[number];
  readonly entry: {
    readonly time: string;
    /** `request`: it was refused at the door. */
    readonly type: 'request' | 'response';
    readonly error?: string;
    readonly auth?: {
      readonly display_name?: string;
      readonly entity_id?: string;
      readonly token_policies?: readonly string[];
      readonly policy_results?: { readonly allowed: boolean; readonly reason?: string };
    };
    readonly request: {
      readonly id: string;
      readonly operation: string;
      readonly path: string;
      readonly remote_address?: string;
      readonly namespace?: { readonly id: string; readonly path?: string };
    };
  };
}

/** `sys/internal/audit/search`. */
export interface AuditPage {
  readonly entries: readonly AuditEntry[];
  readonly cursor?: string;
  /** Left out: nothing older is left. */
  readonly searched_back_to?: string;
  /** Nodes that did not answer: what they recorded is missing. */
  readonly silent_nodes: readonly string[];
  readonly unsearched_sites?: readonly string[];
}

declare module '../api/ask.ts' {
  interface Answers {
    'POST sys/internal/audit/search': { readonly data: AuditPage };
  }
}

type SearchFields = Requests['POST sys/internal/audit/search'];

/** What the API calls them. */
export const FIELDS = {
  path: 'path',
  operation: 'operation',
  name: 'display_name',
  address: 'remote_address',
  outcome: 'outcome',
  since: 'start_time',
  until: 'end_time',
  request: 'request_id',
} as const satisfies Record<keyof AuditQuestion, keyof SearchFields>;

/** @throws ApiError */
export function searchAudit(question: AuditQuestion, more: SearchFields, signal: AbortSignal): Promise<AuditPage> {
  const names = Object.keys(FIELDS) as readonly (keyof AuditQuestion)[];
  const asked = names.filter((name) => question[name]).map((name) => [FIELDS[name], question[name]] as const);
  const fields = Object.fromEntries(asked) as SearchFields;
  return askData('POST sys/internal/audit/search', { ...fields, ...more }, { signal });
}

/** A text to be found in the entries, such as a token. No key of a query has it, only its number. */
export interface FoundText {
  readonly number: number;
  readonly text: string;
}

export const NO_TEXT: FoundText = { number: 0, text: '' };

let lastNumber = NO_TEXT.number;

/** Each has a number of its own, so that no answer for another text is taken for this one's. */
export const textToFind = (text: string): FoundText => ({ number: ++lastNumber, text });

/** Page after page, the newest entries first. */
export const useAuditLog = (
  question: AuditQuestion,
  found: FoundText,
): UseInfiniteQueryResult<InfiniteData<AuditPage>> =>
  useInfiniteQuery({
    queryKey: ['audit', question, found.number],
    queryFn: ({ pageParam, signal }) =>
      searchAudit(
        question,
        { ...(found.text === '' ? {} : { value: found.text }), ...(pageParam === '' ? {} : { cursor: pageParam }) },
        signal,
      ),
    initialPageParam: '',
    getNextPageParam: ({ cursor }: AuditPage) => cursor,
    staleTime: Number.POSITIVE_INFINITY,
    // Old answers lack what happened since.
    gcTime: 0,
  });
