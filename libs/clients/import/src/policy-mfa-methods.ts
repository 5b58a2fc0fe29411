import { ConfigError, parseHclOrJson, plainValue } from '@coffer/config';
import type { HclValue } from '@coffer/config';

function namesIn(value: HclValue): readonly unknown[] {
  if (value.kind === 'list') return value.items.flatMap(namesIn);
  if (value.kind !== 'object') return [];
  return value.items.flatMap(({ key, value: inner }) => {
    if (/^(allowed|denied)_parameters$/i.test(key)) return [];
    return key.toLowerCase() === 'mfa_methods' && inner.kind !== 'object' ? plainValue(inner) : namesIn(inner);
  });
}

/** The entries of a policy's `mfa_methods`. None if it cannot be parsed: Coffer rejects such a policy. */
export function policyMfaMethods(policy: string): readonly string[] {
  try {
    return [...new Set(namesIn(parseHclOrJson(policy, 'policy')))].filter((name) => typeof name === 'string');
  } catch (error) {
    if (error instanceof ConfigError) return [];
    throw error;
  }
}
