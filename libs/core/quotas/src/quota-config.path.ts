import { coreContext } from '@coffer/core-api';
import { definePath, field } from '@coffer/sdk';
import type { PathDeclaration, Response } from '@coffer/sdk';
import type { QuotaService } from './quota-service.ts';

/** `sys/quotas/config`. A write replaces all settings, as in Vault: what is left out is off or empty afterwards. */
export const quotaConfigPath: PathDeclaration<QuotaService> = definePath('quotas/config', {
  fields: {
    enable_rate_limit_audit_logging: field.bool(
      'Whether each request that a rate limit rejects is audited; otherwise one for each quota every 10 s.',
      {
        default: false,
      },
    ),
    enable_rate_limit_response_headers: field.bool('Whether answers say what a client may still send.', {
      default: false,
    }),
    rate_limit_exempt_paths: field.strings('Paths, in each namespace, that no limit counts for.', { default: [] }),
    absolute_rate_limit_exempt_paths: field.strings('The same, with the path of their namespace before them.', {
      default: [],
    }),
  },
  help: { synopsis: 'Settings of all rate limit quotas.' },
  read: {
    summary: 'The settings',
    handler: async (quotas: QuotaService, _fields, context): Promise<Response> => ({
      data: { ...(await quotas.config(coreContext(context).transaction)) },
    }),
  },
  update: {
    summary: 'Write the settings',
    handler: (quotas: QuotaService, fields, context): undefined => {
      quotas.writeConfig(coreContext(context).transaction, fields);
    },
  },
});
