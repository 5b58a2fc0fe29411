import { ApiError, ConnectionError } from '@coffer/api-client';
import { ImportError, SourceError } from '@coffer/import';
import { boundedText } from './bounded-report.ts';

/** What the person is told, and what is for the log. */
interface Fault {
  readonly error: string;
  readonly trace?: string;
}

/** Why the source refuses, by the status of its answer. */
const SOURCE_REFUSALS: Readonly<Record<number, string>> = {
  403: 'it rejects the token: expected its root token',
  503: 'it is sealed, or has no active node',
};

/**
 * Says why an import has failed. An answer of the source is never shown: whoever names an address could read what only
 * this node reaches.
 */
export function explainFault(error: unknown): Fault {
  if (error instanceof ImportError) return { error: boundedText(error.message) };
  if (error instanceof SourceError) {
    const { cause } = error;
    if (!(cause instanceof ApiError)) return { error: boundedText(error.message) };
    const reason = SOURCE_REFUSALS[cause.status] ?? `it returned status ${String(cause.status)}`;
    return { error: `the source server cannot be read: ${reason}` };
  }
  if (error instanceof ApiError)
    return {
      error: boundedText(`this cluster rejected the request (${String(error.status)}): ${error.errors.join('; ')}`),
    };
  if (error instanceof ConnectionError) return { error: 'this cluster does not respond' };
  if (!(error instanceof Error)) return { error: 'unknown error' };
  if ('code' in error && error.code === 'ENOSPC') return { error: 'the disk of the active node is full' };
  // Messages of others may quote what they could not read.
  const trace = error.stack?.split('\n').filter((line) => /^ {4}at /.test(line));
  return { error: 'internal error: see the log of the active node', trace: trace?.join('\n') ?? '' };
}
