import { parseObject } from '@coffer/kubernetes-api/objects';

/** One of Kubernetes' `PolicyRule`s. The API server judges the rest. */
export interface PolicyRule {
  readonly verbs: readonly string[];
}

/**
 * Reads `{"rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]}`, in JSON or YAML.
 *
 * @returns undefined for all else. @throws RequestError `bad-request` for a text that is too long
 */
export function parseRules(text: string): readonly PolicyRule[] | undefined {
  const value = parseObject(text);
  if (typeof value !== 'object' || value === null || !('rules' in value)) return undefined;
  return Array.isArray(value.rules) && value.rules.every(isRule) ? value.rules : undefined;
}

function isRule(value: unknown): value is PolicyRule {
  if (typeof value !== 'object' || value === null || !('verbs' in value)) return false;
  return Array.isArray(value.verbs) && value.verbs.every((verb) => typeof verb === 'string');
}
