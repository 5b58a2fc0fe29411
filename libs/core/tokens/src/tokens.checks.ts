import type { ConditionType } from '@coffer/core-api';
import type { TokenService } from './token-service.ts';

export const rootTokenCheck: ConditionType<TokenService> = {
  code: 'root-tokens',
  severity: 'advice',
  scope: 'cluster',
  title: 'No root token is valid',
  effect: 'Its holder bypasses every policy.',
  remedy:
    'Make sure that an administrator can log in, and that key holders can generate a new root token. Then revoke ' +
    'this one, which also revokes its child tokens and their leases.',
  runbook: 'security/hardening.md#access',
  detect: async (tokens) =>
    (await tokens.rootTokens()).map(({ accessor, createdMs }) => ({
      message: `The root token with the accessor ${accessor} is valid.`,
      command: ['coffer token revoke', '-accessor', '--', accessor],
      path: 'auth/token/accessors/',
      needsList: true,
      sinceMs: createdMs,
    })),
};
