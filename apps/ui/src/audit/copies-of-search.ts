import { commandOf, curlOf, quoted } from '../api/copies.ts';
import type { Copies } from '../api/copies.ts';
import { AUDIT_SEARCH, fieldsOf } from './audit-log.ts';
import type { AuditQuestion } from './audit-log.ts';

/** Flags of the command that are called otherwise than the API's fields. */
const FLAGS: Readonly<Record<string, string>> = {
  remote_address: 'client-address',
  start_time: 'since',
  end_time: 'until',
};

/** The search for other tools. @param hasText it looks for a text, which may be secret: the command asks for it */
export function copiesOfSearch(question: AuditQuestion, hasText: boolean): Copies {
  const body = fieldsOf(question);
  const flags = Object.entries(body).map(([field, value]) => `-${FLAGS[field] ?? field.replace('_', '-')}=${value}`);
  return {
    'Command line': commandOf('audit search', [...flags, ...(hasText ? ['-value=-'] : [])]),
    ...(hasText ? {} : { curl: `${curlOf(AUDIT_SEARCH)} \\\n  -d ${quoted(JSON.stringify(body))}` }),
    Policy: `path "${AUDIT_SEARCH}" {\n  capabilities = ["update", "sudo"]\n}`,
  };
}
