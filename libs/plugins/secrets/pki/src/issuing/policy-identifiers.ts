import { badRequest, invalidField, parseNestedJson } from '@coffer/sdk';
import { der } from '@coffer/x509';
import type { Policy } from '@coffer/x509';

/**
 * A policy of a role: an OID, or as Vault keeps it `{"oid": …, "cps": …, "notice": …}` in a text. A stored role may
 * have an OID that is written as another: `invalidOidsOf` finds those.
 *
 * @throws RequestError
 */
export function policyOf(text: string): Policy {
  const { oid, cps = '', notice = '' } = membersOf(text);
  if (typeof oid !== 'string' || !der.canonicalObjectId(oid))
    throw badRequest(`policy identifier "${text}" is not a valid OID`);
  if (typeof cps !== 'string' || /[^!-~]/.test(cps) || typeof notice !== 'string')
    throw invalidField('policy_identifiers', `cps must be an ASCII URL and notice a string, got ${text}`);
  return { oid, cps, notice };
}

/** The OID of a policy that has not been checked, or '' if it has none. */
export function policyOidOf(text: string): string {
  const { oid } = membersOf(text);
  return typeof oid === 'string' ? oid : '';
}

function membersOf(text: string): Readonly<Record<string, unknown>> {
  const json = text.startsWith('{') ? parseNestedJson(text) : { oid: text };
  return (json ?? {}) as Readonly<Record<string, unknown>>;
}

/**
 * Terraform sends policies with qualifiers as one text of JSON, whose commas part no list.
 *
 * @param sent the field before it was taken for a list
 * @returns undefined for another form
 */
export function policiesInJson(sent: unknown): readonly string[] | undefined {
  const json = typeof sent === 'string' && sent.trimStart().startsWith('[') ? parseNestedJson(sent) : undefined;
  return Array.isArray(json) ? json.map((one) => storedForm(policyOf(JSON.stringify(one)))) : undefined;
}

/** RFC 5280, section 4.2.1.4. */
const NOTICE_LENGTH_MAX = 200;

/** @param texts the `policy_identifiers` of a role. @throws RequestError as `policyOf` */
export function noticeWarnings(texts: readonly string[]): readonly string[] {
  const long = texts.map(policyOf).filter(({ notice }) => Array.from(notice).length > NOTICE_LENGTH_MAX);
  const limit = `the ${String(NOTICE_LENGTH_MAX)} characters that RFC 5280 allows`;
  return long.map(({ oid }) => `policy_identifiers: the notice of ${oid} exceeds ${limit}. Clients may shorten it`);
}

/** As Vault returns it: without empty qualifiers. */
const storedForm = ({ oid, cps, notice }: Policy): string =>
  JSON.stringify({ oid, ...(cps === '' ? {} : { cps }), ...(notice === '' ? {} : { notice }) });
