import type { InfiniteData, UseInfiniteQueryResult } from '@tanstack/react-query';
import { useInfiniteQuery } from '@tanstack/react-query';
import { askData } from '../api/ask.ts';
import type { Requests } from '../api/requests.ts';
import { PER_QUESTION } from '../parts/use-ask.ts';
import type { Data } from '@coffer/api-types';

/** A policy grants `sudo` there to who may see what everybody does. */
export const AUDIT_SEARCH = 'sys/internal/audit/search';

export const OUTCOMES = ['fine', 'refused', 'failed'] as const;

/** The outcomes as the UI names them. */
export const OUTCOME_LABELS: Readonly<Record<string, string> & Record<(typeof OUTCOMES)[number], string>> = {
  fine: 'Succeeded',
  refused: 'Denied',
  failed: 'Failed',
};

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
export type AuditEntry = AuditPage['entries'][number];

/** Undefined for a request without a valid token. */
export const callerOf = (found: AuditEntry): string | undefined => found.client_name ?? found.entry.auth?.display_name;

/** `sys/internal/audit/search`. */
export type AuditPage = Data<'POST sys/internal/audit/search'>;

type SearchFields = Requests['POST sys/internal/audit/search'];

/** What the API calls them. */
const FIELDS = {
  path: 'path',
  operation: 'operation',
  name: 'name',
  address: 'remote_address',
  outcome: 'outcome',
  since: 'start_time',
  until: 'end_time',
  request: 'request_id',
} as const satisfies Record<keyof AuditQuestion, keyof SearchFields>;

/** The API's fields for a question. */
export function fieldsOf(question: AuditQuestion): Readonly<Record<string, string>> {
  const names = Object.keys(FIELDS) as readonly (keyof AuditQuestion)[];
  return Object.fromEntries(names.flatMap((name) => (question[name] ? [[FIELDS[name], question[name]]] : [])));
}

/** @throws ApiError */
export function searchAudit(question: AuditQuestion, more: SearchFields, signal: AbortSignal): Promise<AuditPage> {
  const fields: SearchFields = fieldsOf(question);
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
    ...PER_QUESTION,
  });
