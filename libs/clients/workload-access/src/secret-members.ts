import type { ApiResponse } from '@coffer/api-client';

/** The keys and values of a secret: of version 2 of KV, those in the secret, and not those about it. */
export function secretMembers({ data }: ApiResponse): ReadonlyMap<string, unknown> {
  const inner = data?.data;
  const isSecret = typeof inner === 'object' && inner !== null && !Array.isArray(inner);
  return new Map(Object.entries(isSecret ? inner : (data ?? {})));
}
