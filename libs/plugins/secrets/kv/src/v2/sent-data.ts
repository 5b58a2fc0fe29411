import { badRequest } from '@coffer/sdk';
import type { RequestContext } from '@coffer/sdk';
import type { VersionData } from './records.ts';

/** The `data` member as it was sent: `null` is not the same as nothing. @throws RequestError */
export function sentData({ request }: RequestContext): VersionData {
  const data = Object.hasOwn(request.data, 'data') ? request.data.data : undefined;
  if (data === undefined) throw badRequest('no data provided');
  // an empty list is a map of nothing, as Go decodes it
  if (Array.isArray(data) && data.length === 0) return {};
  if (data !== null && (typeof data !== 'object' || Array.isArray(data))) {
    throw badRequest(
      'Field validation failed: error converting input for field "data": expected type \'map[string]interface {}\'',
    );
  }
  return data as VersionData;
}
