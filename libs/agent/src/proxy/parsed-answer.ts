import type { ApiResponse } from '@coffer/api-client';
import { parseExactJson } from '@coffer/kernel';

/** Undefined for a body that is no object of JSON. */
export function parsedAnswer(body: Buffer): ApiResponse | undefined {
  try {
    const value = parseExactJson(body.toString('utf8'));
    return typeof value === 'object' && value !== null ? (value as ApiResponse) : undefined;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
