/*
 * What a response's errors and warnings mean. Coffer sends these codes in a header. Vault sends none,
 * so its texts are mapped to the same codes here, and no other logic reads them.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { WARNING_HEADER, jsonObjectIn, parseWarningHeader } from '@coffer/kernel';

const ERROR_TEXTS = {
  'account-not-authorized': /not authorized/,
  'audience-mismatch': /audience/,
  'deadline-exceeded': /^deadline exceeded/,
  'https-required': /^Client sent an HTTP request to an HTTPS server/,
  'invalid-accessor': /invalid accessor|failed to find accessor entry/,
  'invalid-lease': /^invalid lease$/,
  'invalid-token': /invalid token/,
  'issuer-not-found': /unable to find PKI/,
  'mfa-failed': /MFA failed/,
  'mfa-required': /\bMFA\b(?! failed)/i,
  'mfa-unavailable': /validate MFA/,
  'namespace-not-found': /^namespace not found$/,
  'no-active-node': /^(no active node|local node not active)/,
  'not-configured': /haven't been configured|no default issuer currently configured/,
  'rate-limited': /rate limit/,
  'role-not-found': /invalid role name|^role .*could not be found/,
  sealed: /Vault is sealed/,
  'unsupported-operation': /unsupported operation/,
  'unsupported-path': /unsupported path/,
} as const;

/** Under strict replication, such a warning can be among the errors of a response, where it has no details. */
const WARNING_TEXTS = {
  'access-may-remain': /may honor withdrawn access/,
} as const;

/** Vault has no such errors and warnings. */
type OwnCode = 'backup-not-stored' | 'cas-mismatch' | 'records-undecryptable' | 'shares-uncertain';

/** A server may send further codes, which a client ignores. */
export type ResponseCode = keyof typeof ERROR_TEXTS | keyof typeof WARNING_TEXTS | OwnCode;

interface Received {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

function codesOfTexts(patterns: Readonly<Record<string, RegExp>>, texts: readonly string[]): readonly ResponseCode[] {
  const matching = Object.entries(patterns).filter(([, pattern]) => texts.some((text) => pattern.test(text)));
  return matching.map(([code]) => code as ResponseCode);
}

/** The codes of the errors of a server that sent no codes. */
export const codesOfErrors = (errors: readonly string[]): readonly ResponseCode[] => codesOfTexts(ERROR_TEXTS, errors);

/** The codes of warnings that came without any. */
export const codesOfWarnings = (warnings: readonly string[]): readonly ResponseCode[] =>
  codesOfTexts(WARNING_TEXTS, warnings);

/** The codes of a failed response's errors, or of another's warnings. */
export function codesOf(response: Received): readonly ResponseCode[] {
  const sent = response.headers['x-coffer-codes'];
  if (sent !== undefined) return String(sent).split(/\s*,\s*/) as ResponseCode[];
  if (response.status < 400) return [];
  const text = response.body.toString('utf8');
  const errors = jsonObjectIn(text)?.errors ?? [text];
  return codesOfErrors(Array.isArray(errors) ? errors.map(String) : []);
}

/** A response that must keep its status 204 has its warning in a header. */
export function warningsOf({ headers, body }: Received): readonly string[] {
  const text = body.toString('utf8');
  // Most bodies have none, and are not parsed twice.
  const inBody = /"warnings"\s*:\s*\[/.test(text) ? jsonObjectIn(text)?.warnings : undefined;
  return [parseWarningHeader(headers[WARNING_HEADER]), inBody].flat().filter((warning) => typeof warning === 'string');
}

/** The path below the namespace at which nothing is mounted. Vault's error has it only in its text. */
export const unroutedPathIn = (errors: unknown): string | undefined =>
  /^no handler for route "(.+?)\/?"\. route entry not found/.exec(String(errors))?.[1];
