import { coreContext } from '@coffer/core-authorizer';
import { defineCorePath } from '@coffer/core-define-part';
import { field, returns } from '@coffer/sdk';
import type { PathDeclaration } from '@coffer/sdk';
import type { QuotaService } from './quota-service.ts';
import { configResponse } from './responses.ts';

/** `sys/quotas/config`. A write replaces all settings, as in Vault: what is left out is off or empty afterwards. */
export const quotaConfigPath: PathDeclaration<QuotaService> = defineCorePath('quotas/config', {
  fields: {
    enable_rate_limit_audit_logging: field.bool(
      'Audit every request that a rate limit rejects. If false, one per quota is audited every 10 s.',
      {
        default: false,
      },
    ),
    enable_rate_limit_response_headers: field.bool('Add rate limit headers to responses.', {
      default: false,
    }),
    rate_limit_exempt_paths: field.strings('Paths exempt from rate limits, relative to each namespace.', {
      default: [],
    }),
    absolute_rate_limit_exempt_paths: field.strings(
      'Paths exempt from rate limits, including their namespace prefix.',
      {
        default: [],
      },
    ),
  },
  help: { synopsis: 'Configures all rate limit quotas.' },
  onFullDisk: 'reserve',
  harmless: 'reads',
  read: {
    summary: 'Read the configuration',
    response: configResponse,
    handler: async (quotas: QuotaService, _fields, context) => {
      const config = await quotas.config(coreContext(context).transaction);
      const absolute = config.absolute_rate_limit_exempt_paths ?? null;
      return { data: { ...config, absolute_rate_limit_exempt_paths: absolute } };
    },
  },
  update: {
    summary: 'Update the configuration',
    response: returns.empty,
    handler: (quotas: QuotaService, fields, context): undefined => {
      quotas.writeConfig(coreContext(context).transaction, fields);
    },
  },
});
