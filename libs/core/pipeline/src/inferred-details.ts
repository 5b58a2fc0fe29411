import { jsonObjectIn } from '@coffer/kernel';
import { accessMayRemain } from '@coffer/sdk';
import type { Detail } from '@coffer/sdk';
import type { Rendered } from './outcome.ts';

/* The texts here are those of releases up to 0.4.0. They do not follow later changes of wording. */

const BODY_LENGTH_MAX = 64 * 1024;
const ACCESS_MAY_REMAIN = /(?:performance secondar|former primary).{1,200} may (?:honor|serve)|may still be valid/;

function detailOf(error: string): readonly Detail[] {
  if (error.startsWith('the outcome of the request is unknown')) return [{ type: 'outcome-unknown' }];
  const [, kind, rest = ''] =
    /^permission denied: (approval required by|MFA required|MFA failed):? (.*)/.exec(error) ?? [];
  if (kind === undefined) return [];
  if (kind === 'approval required by') return [{ type: 'approval-required', approvers: rest }];
  if (kind === 'MFA failed') return [{ type: 'mfa-failed', reason: rest }];
  const methods = [...rest.matchAll(/"([^"]*)" \((\w+)\)/g)].map(([, name, type]) => ({ name, type }));
  return [{ type: 'mfa-required', methods }];
}

const textsOf = (list: unknown): readonly string[] =>
  Array.isArray(list) ? list.filter((text) => typeof text === 'string') : [];

/** Adds the `details` that the web UI depends on to the response of an active node or primary that is not upgraded. */
export function withInferredDetails(rendered: Rendered): Rendered {
  const { body } = rendered;
  if ((typeof body !== 'string' && !ArrayBuffer.isView(body)) || body.length > BODY_LENGTH_MAX) return rendered;
  const members = jsonObjectIn(Buffer.from(body).toString('utf8'));
  if (!members || members.details !== undefined) return rendered;
  const details = [
    ...textsOf(members.errors).flatMap(detailOf),
    ...accessMayRemain(textsOf(members.warnings).filter((warning) => ACCESS_MAY_REMAIN.test(warning))),
  ];
  return details.length === 0 ? rendered : { ...rendered, body: `${JSON.stringify({ ...members, details })}\n` };
}
