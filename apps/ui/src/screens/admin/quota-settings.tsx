import type { ReactElement } from 'react';
import { ask, askData } from '../../api/ask.ts';
import type { Field } from './form-field.tsx';
import { linesOf } from './form-values.ts';
import { Settings } from './settings.tsx';

type ConfigValues = Readonly<Record<'audit' | 'headers', boolean> & Record<'exempt' | 'absolute', string>>;

const FIELDS: readonly Field<ConfigValues>[] = [
  { name: 'audit', label: 'Audit every rejected request' },
  { name: 'headers', label: 'Send rate limit headers' },
  { name: 'exempt', label: 'Exempt paths in every namespace', hint: 'One on each line.', isMultiline: true },
  { name: 'absolute', label: 'Exempt full paths', hint: 'One on each line, with its namespace.', isMultiline: true },
];

async function read(): Promise<ConfigValues> {
  const config = await askData('GET sys/quotas/config');
  return {
    audit: config.enable_rate_limit_audit_logging,
    headers: config.enable_rate_limit_response_headers,
    exempt: config.rate_limit_exempt_paths?.join('\n') ?? '',
    absolute: config.absolute_rate_limit_exempt_paths?.join('\n') ?? '',
  };
}

const write = ({ audit, headers, exempt, absolute }: ConfigValues): Promise<unknown> =>
  ask('POST sys/quotas/config', {
    enable_rate_limit_audit_logging: audit,
    enable_rate_limit_response_headers: headers,
    rate_limit_exempt_paths: linesOf(exempt),
    absolute_rate_limit_exempt_paths: linesOf(absolute),
  });

export const QuotaSettings = (): ReactElement => (
  <Settings title="Rate limit settings" path="sys/quotas/config" fields={FIELDS} read={read} write={write} />
);
