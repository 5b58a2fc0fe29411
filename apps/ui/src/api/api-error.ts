import type { ErrorDetail } from '@coffer/api-types';

/** An answer that is a refusal, or none at all (status 0). */
export class ApiError extends Error {
  override readonly name = 'ApiError';
  readonly status: number;
  /** Decide by these and by the status, never by the message. */
  readonly details: readonly ErrorDetail[];
  /** The response's `data`. The 404 of a deleted KV version has its metadata there. */
  readonly data: unknown;
  /** Of a read that found nothing. */
  etag?: string | undefined;
  /** The request that failed, if it went to the page's namespace. */
  request?: { readonly path: string; readonly operation: string } | undefined;
  /** The error code of an OAuth endpoint. */
  oauthError?: string | undefined;

  constructor(status: number, message: string, details: readonly ErrorDetail[] = [], data?: unknown) {
    super(message);
    this.status = status;
    this.details = details;
    this.data = data;
  }

  /** The node is sealed, or the cluster has no leader at the moment: the same may work soon. */
  get isPassing(): boolean {
    return this.status === 0 || this.status >= 502 || this.status === 429;
  }

  /** It may have been done: the answer was lost on its way, or with the active node. */
  get isUnknown(): boolean {
    return [0, 502, 504].includes(this.status) || detailOf(this, 'outcome-unknown') !== undefined;
  }
}

/** The user closed a dialog, so the request has not run. */
export class Cancelled extends ApiError {
  constructor(message = 'Cancelled. The request was not run') {
    super(499, message);
  }
}

/** The user closed the dialog of a request that is filed, and can run once it is approved. */
export class AwaitingApproval extends Cancelled {
  constructor() {
    super('The request has not run yet. Find it under Approvals');
  }
}

/** What the server says about an error, if it is of this type. */
export function detailOf<Type extends ErrorDetail['type']>(
  error: unknown,
  type: Type,
): Extract<ErrorDetail, { type: Type }> | undefined {
  const details = error instanceof ApiError ? error.details : [];
  return details.find((detail): detail is Extract<ErrorDetail, { type: Type }> => detail.type === type);
}

/** What the server requires of a request that the policies allow. */
export const requirementOf = (error: unknown): 'approval' | 'MFA' | undefined =>
  detailOf(error, 'approval-required') ? 'approval' : detailOf(error, 'mfa-required') && 'MFA';

export const readFailure = (error: unknown): string =>
  error instanceof Cancelled ? sentenceOf(error) : `Read failed. ${sentenceOf(error)}`;

/** A sentence for a person, without any value. */
export function sentenceOf(error: unknown): string {
  if (!(error instanceof ApiError)) return 'An unexpected error occurred. Reload the page.';
  if (error.status === 0) return 'This node is not responding.';
  const requirement = requirementOf(error);
  if (requirement) return `This request requires ${requirement}.`;
  if (error.status === 403) return 'Your policies deny this request.';
  const text = error.message.trim();
  return /[.!?]$/.test(text) ? text : `${text}.`;
}
