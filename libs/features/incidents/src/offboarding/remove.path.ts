import { coreContext } from '@coffer/core-authorizer';
import { defineCorePath } from '@coffer/core-define-part';
import { returns } from '@coffer/sdk';
import type { PathDeclaration } from '@coffer/sdk';
import type { IncidentService } from '../incident-service.ts';
import { Offboarding } from './offboarding.ts';
import { REMOVAL_FIELDS, REMOVAL_REPORT } from './removal-schema.ts';

export const removePath: PathDeclaration<IncidentService> = defineCorePath('access/remove', {
  fields: REMOVAL_FIELDS,
  help: {
    synopsis: "Previews or ends a person's logins, tokens, leases, memberships and pending requests.",
    description: "Each action is authorized by the caller's policies, and audited. The response names what remains.",
  },
  sudo: true,
  effect: 'revocation',
  rootNamespaceOnly: false,
  update: {
    summary: "Remove a person's access",
    response: returns.data(REMOVAL_REPORT),
    handler: (service: IncidentService, fields, context) => ({
      afterCommit: async () => ({ data: await new Offboarding(service, fields, coreContext(context)).run() }),
    }),
  },
});
