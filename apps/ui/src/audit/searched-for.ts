import { listed, moment } from '../words/time.ts';
import { OUTCOME_LABELS } from './audit-log.ts';
import type { AuditQuestion } from './audit-log.ts';

/** An address may hold any text where a time belongs. */
const timeOf = (text: string): string => (Number.isNaN(Date.parse(text)) ? text : moment(text));

/** Says what a search without a result asked for. @param hasText it had a token or value, which is not repeated */
export function searchedFor(question: AuditQuestion, hasText: boolean): string {
  const { name, path, operation, outcome, address, request, since, until } = question;
  const filters = [
    name && `the user “${name}”`,
    path && `the path “${path}”`,
    operation && `the operation ${operation}`,
    outcome && `the outcome ${(OUTCOME_LABELS[outcome] ?? outcome).toLowerCase()}`,
    address && `the client address ${address}`,
    request && `the request ID ${request}`,
    since && `entries since ${timeOf(since)}`,
    until && `entries until ${timeOf(until)}`,
    hasText && 'the token or value that you entered',
  ].flatMap((filter) => filter || []);
  const sentences = [
    filters.length > 0 && `Searched for ${listed(filters)}.`,
    path && !path.endsWith('*') && 'End a path with * to find all that begins with it.',
    name && 'A name must be whole, and that of an entity works only if you may read the entity.',
  ];
  return sentences.filter(Boolean).join(' ');
}
