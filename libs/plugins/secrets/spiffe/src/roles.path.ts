import { checkTemplate, claimsOf } from '@coffer/signed-claims';
import { definePath, field, invalidField, listPath, policyText, returns } from '@coffer/sdk';
import type { MountContext, Response } from '@coffer/sdk';
import { TEMPLATE_RULES, roles } from './records.ts';
import type { Role } from './records.ts';

const TTL_SECONDS = 300;

/** `ttl` is a string of seconds, as in Vault Enterprise: the Terraform provider fails on a number. */
/** The TTL is a string, since the Terraform provider decodes no number here. */
const describe = (name: string, { template, ttlSeconds, hasTokenIds }: Role): Response => ({
  data: { name, template, ttl: String(ttlSeconds), use_jti_claim: hasTokenIds },
});

export const rolesPath = listPath('role', roles, 'Lists the roles.', 'Names of roles');

export const rolePath = definePath('role/:name', {
  fields: {
    name: field.name('Name of the role.', { word: true }),
    template: field.string('JSON template of the claims, plain or base64. `sub` is the SPIFFE ID or its path.', {
      required: true,
      spelling: 'policy-text',
      asWritten: true,
    }),
    ttl: field.duration('TTL of JWT-SVIDs. Default: 5m.'),
    use_jti_claim: field.bool('Add a unique ID (jti claim) to each JWT-SVID.'),
  },
  help: { synopsis: 'Manages roles, which define the SPIFFE ID and claims that callers get.' },
  exists: (_: MountContext, { name }, { view }) => roles.has(view, name),
  read: {
    summary: 'A role',
    handler: async (_: MountContext, { name }, { view }) => {
      const role = await roles.get(view, name);
      return role && describe(name, role);
    },
  },
  update: {
    summary: 'Create or update a role',
    handler: async (_: MountContext, sent, { view }): Promise<Response> => {
      const before = await roles.get(view, sent.name);
      const template = policyText(sent.template ?? before?.template ?? '');
      checkTemplate(template, TEMPLATE_RULES);
      if (!claimsOf(template, TEMPLATE_RULES).includes('sub'))
        throw invalidField('template', 'expected the claim "sub" with the SPIFFE ID or its path');
      const ttlSeconds = sent.ttl ?? before?.ttlSeconds ?? TTL_SECONDS;
      if (ttlSeconds < 1) throw invalidField('ttl', 'expected a second or more');
      const role: Role = { template, ttlSeconds, hasTokenIds: sent.use_jti_claim ?? before?.hasTokenIds ?? false };
      roles.put(view, sent.name, role);
      return describe(sent.name, role);
    },
  },
  delete: {
    summary: 'Delete a role',
    response: returns.empty,
    handler: (_: MountContext, { name }, { view }): undefined => {
      roles.delete(view, name);
    },
  },
});
