import { defineCorePath } from '@coffer/core-define-part';
import { badRequest, field, returns } from '@coffer/sdk';
import type { PathDeclaration } from '@coffer/sdk';
import type { MfaService } from './mfa-service.ts';
import { codesOfPayload } from './shown-codes.ts';

/** `sys/mfa/validate`. */
export const validatePath: PathDeclaration<MfaService> = defineCorePath('mfa/validate', {
  fields: {
    mfa_request_id: field.string('MFA request ID of the pending login.', { required: true }),
    mfa_payload: field.map(
      'Passcodes by MFA method ID or name: {"METHOD": ["123456"]}, or an empty list for a push notification.',
      {
        required: true,
        secret: true,
      },
    ),
  },
  help: { synopsis: 'Completes a login that requires MFA and returns its token.' },
  unauthenticated: true,
  effect: 'ordinary',
  rootNamespaceOnly: false,
  onFullDisk: 'reserve',
  harmless: true,
  update: {
    summary: 'Validate MFA for a login',
    response: returns.auth,
    handler: async (service: MfaService, { mfa_request_id: waitingId, mfa_payload: payload }, context) => {
      if (!waitingId) throw badRequest('missing request ID');
      const { request, nowMs: sentMs } = context;
      return service.finish(context, { codes: codesOfPayload(payload ?? {}), request, sentMs, waitingId });
    },
  },
});
