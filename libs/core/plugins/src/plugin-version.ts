import { isBuiltInVersion } from '@coffer/core-engine-host';
import { isVersion } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';

/**
 * The one spelling of a version: `1.9` is `v1.9.0`. The empty string and built-in versions stay.
 *
 * @throws RequestError `bad-request`
 */
export function canonicalVersion(version: string): string {
  if (version === '' || isBuiltInVersion(version)) return version;
  if (!isVersion(version)) throw badRequest(`version "${version}" is not a valid semantic version`);
  const [, numbers = '', labels = ''] = /^v?([\d.]+)(.*)$/.exec(version) ?? [];
  const parts = numbers.split('.').map(Number);
  while (parts.length < 3) parts.push(0);
  return `v${parts.join('.')}${labels}`;
}
