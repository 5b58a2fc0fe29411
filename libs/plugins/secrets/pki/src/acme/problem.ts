import type { RawResponse } from '@coffer/sdk';

/** Types of errors (RFC 8555, section 6.7; RFC 9773, section 7.4), with the statuses that Vault answers. */
const STATUSES = {
  accountDoesNotExist: 400,
  alreadyReplaced: 409,
  alreadyRevoked: 400,
  badCSR: 400,
  badNonce: 400,
  badPublicKey: 400,
  badRevocationReason: 400,
  badSignatureAlgorithm: 400,
  connection: 500,
  dns: 500,
  externalAccountRequired: 401,
  incorrectResponse: 400,
  invalidContact: 400,
  malformed: 400,
  orderNotReady: 403,
  rateLimited: 429,
  rejectedIdentifier: 400,
  serverInternal: 500,
  tls: 500,
  unauthorized: 401,
  unsupportedContact: 400,
  unsupportedIdentifier: 400,
} as const;

export type ProblemType = keyof typeof STATUSES;

interface Details {
  readonly retryAfterSeconds?: number;
  /** Further members of the answer, such as `algorithms`. */
  readonly members?: Readonly<Record<string, unknown>>;
  readonly cause?: unknown;
  /** In place of that of the type. */
  readonly status?: number;
  /** Of a challenge: to look again would not help. */
  readonly isFinal?: true;
  /** Of what is in the way. */
  readonly location?: string;
}

/** An error in the form of ACME. */
export class AcmeProblem extends Error {
  override readonly name = 'AcmeProblem';
  readonly type: ProblemType;
  readonly details: Details;

  constructor(type: ProblemType, detail: string, details: Details = {}) {
    super(detail, { cause: details.cause });
    this.type = type;
    this.details = details;
  }

  get status(): number {
    return this.details.status ?? STATUSES[this.type];
  }
}

/** The commonest. @param what says what is wrong, and what was expected */
export const malformed = (what: string): AcmeProblem =>
  new AcmeProblem('malformed', `${what}: the request message was malformed`);

/** As clients read it, also within a challenge that failed. */
export const describeProblem = ({ type, message, details }: AcmeProblem): Readonly<Record<string, unknown>> => ({
  type: `urn:ietf:params:acme:error:${type}`,
  detail: message,
  ...details.members,
});

export function problemAnswer(problem: AcmeProblem, headers: Readonly<Record<string, string>>): RawResponse {
  const { retryAfterSeconds, location } = problem.details;
  return {
    status: problem.status,
    contentType: 'application/problem+json',
    body: JSON.stringify(describeProblem(problem)),
    headers: {
      ...headers,
      ...(location === undefined ? {} : { location }),
      ...(retryAfterSeconds === undefined ? {} : { 'retry-after': String(retryAfterSeconds) }),
    },
  };
}
