import type { ApiResponse } from '@coffer/api-client';
import { jsonObjectIn } from '@coffer/kernel';

/** Undefined for a body that is no object of JSON. */
export const parsedAnswer = (body: Buffer): ApiResponse | undefined => jsonObjectIn(body.toString('utf8'));
