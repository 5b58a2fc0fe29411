/** An answer that is a refusal, or none at all (status 0). */
export class ApiError extends Error {
  override readonly name = 'ApiError';
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }

  /** The node is sealed, or the cluster has no leader at the moment: the same may work soon. */
  get isPassing(): boolean {
    return this.status === 0 || this.status >= 502 || this.status === 429;
  }

  /** It may have been done: the answer was lost on its way, or with the active node, which is told in words alone. */
  get isUnknown(): boolean {
    return [0, 502, 504].includes(this.status) || /outcome of the request is unknown/.test(this.message);
  }
}

/** The user closed a dialog, so the request has not run. */
export class Cancelled extends ApiError {
  constructor(message = 'Cancelled. The request was not run') {
    super(499, message);
  }
}

/** What the server requires of a request that the policies allow: `approval required by …` or `MFA required: …`. */
export const requirementOf = (error: unknown): string | undefined =>
  error instanceof ApiError && error.status === 403
    ? /permission denied: ((?:approval|MFA) required.*)/.exec(error.message)?.[1]
    : undefined;

export const readFailure = (error: unknown): string =>
  error instanceof Cancelled ? sentenceOf(error) : `Read failed. ${sentenceOf(error)}`;

/** A sentence for a person, without any value. */
export function sentenceOf(error: unknown): string {
  if (!(error instanceof ApiError)) return 'An unexpected error occurred. Reload the page.';
  if (error.status === 0) return 'This node is not responding.';
  const requirement = requirementOf(error);
  if (requirement) return `This request requires ${requirement.startsWith('MFA') ? 'MFA' : 'approval'}.`;
  if (error.status === 403) return 'Your policies deny this request.';
  const text = error.message.trim();
  return /[.!?]$/.test(text) ? text : `${text}.`;
}
