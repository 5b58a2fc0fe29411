import { fieldError } from '../../parts/field-error.ts';
import { sizeOf } from '../../words/size.ts';
import type { Field } from './form-field.tsx';
import type { Data } from '@coffer/api-types';

export const RESOURCE_LABELS = {
  storage_bytes: 'Storage',
  mounts: 'Mounts',
  namespaces: 'Namespaces',
  tokens: 'Tokens',
  plugin_processes: 'Plugin processes',
} as const;

export type Resource = keyof typeof RESOURCE_LABELS;
export const RESOURCES = Object.keys(RESOURCE_LABELS) as readonly Resource[];

/** -1 is no limit. */
type Limits = Data<'GET sys/quotas/tenant-defaults'>;

export type TenantQuota = Data<'GET sys/quotas/tenant/{path}'>;

/** Limits in a form; an empty text is no limit. */
export type LimitValues = Readonly<Record<Resource, string>>;

export const LIMIT_FIELDS = RESOURCES.map((name) => ({
  name,
  label: name === 'storage_bytes' ? 'Storage in bytes' : RESOURCE_LABELS[name],
  hint: 'Empty: no limit.',
})) satisfies readonly Field<LimitValues>[];

export function limitValues(limits?: Limits): LimitValues {
  const textOf = (limit = -1): string => (limit < 0 ? '' : String(limit));
  return Object.fromEntries(RESOURCES.map((name) => [name, textOf(limits?.[`max_${name}`])])) as LimitValues;
}

/** @throws ApiError 400, naming the field */
export function limitsOf(values: LimitValues): Limits {
  const limits = LIMIT_FIELDS.map(({ name, label }) => {
    const text = values[name].trim();
    if (!/^\d{0,15}$/.test(text)) throw fieldError(label, 'expected a whole number, or nothing for no limit');
    return [`max_${name}`, text === '' ? -1 : Number(text)] as const;
  });
  return Object.fromEntries(limits) as Limits;
}

export function amountOf(resource: Resource, amount: number | null): string {
  if (amount === null) return 'Being counted';
  return resource === 'storage_bytes' ? sizeOf(amount) : amount.toLocaleString('en-GB');
}
