import { parseObject } from './parse-object.ts';

type Labels = Readonly<Record<string, unknown>>;

interface LabelExpression {
  readonly key: string;
  readonly operator: 'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
  readonly values?: readonly string[];
}

/** Kubernetes' own form. All of it must hold. */
export interface LabelSelector {
  readonly matchLabels?: Readonly<Record<string, string>>;
  readonly matchExpressions?: readonly LabelExpression[];
}

/**
 * Reads `{"matchLabels": {"team": "web"}}`, in JSON or YAML, with `matchExpressions` beside it or in its place. A
 * selector without conditions would take every namespace: who wants that writes `*` as the namespace.
 *
 * @returns undefined for all else. @throws RequestError `bad-request` for a text that is too long
 */
export function parseSelector(text: string): LabelSelector | undefined {
  const selector = parseObject(text);
  if (!isRecord(selector)) return undefined;
  const { matchLabels = {}, matchExpressions = [], ...others } = selector;
  if (!isRecord(matchLabels) || !Array.isArray(matchExpressions) || Object.keys(others).length > 0) return undefined;
  if (Object.keys(matchLabels).length + matchExpressions.length === 0) return undefined;
  const isSound = Object.values(matchLabels).every(isText) && matchExpressions.every(isExpression);
  return isSound ? (selector as LabelSelector) : undefined;
}

export function selects({ matchLabels = {}, matchExpressions = [] }: LabelSelector, labels: Labels): boolean {
  return (
    Object.entries(matchLabels).every(([key, value]) => Object.hasOwn(labels, key) && labels[key] === value) &&
    matchExpressions.every((expression) => holds(expression, labels))
  );
}

function holds({ key, operator, values = [] }: LabelExpression, labels: Labels): boolean {
  const value = Object.hasOwn(labels, key) ? labels[key] : undefined;
  const isOneOf = values.some((one) => one === value);
  switch (operator) {
    case 'In':
      return isOneOf;
    case 'NotIn':
      return !isOneOf;
    case 'Exists':
      return value !== undefined;
    case 'DoesNotExist':
      return value === undefined;
  }
}

function isExpression(value: unknown): value is LabelExpression {
  if (!isRecord(value) || !isText(value.key)) return false;
  const { operator, values = [] } = value;
  if (!Array.isArray(values) || !values.every(isText)) return false;
  if (operator === 'In' || operator === 'NotIn') return values.length > 0;
  return (operator === 'Exists' || operator === 'DoesNotExist') && values.length === 0;
}

const isText = (value: unknown): value is string => typeof value === 'string';

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
