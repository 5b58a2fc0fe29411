import type { LoggedRequest } from '@coffer/sdk';
import { configs } from './config.ts';
import { PUBLIC_ISSUER_LABELS, hasPublicIssuer, refuseStrangers } from './public-issuers.ts';
import { bindingsOf } from './role-fields.ts';
import type { RoleFields } from './role-fields.ts';
import { roles } from './role.ts';

const PUBLIC_RULE =
  `if the mount trusts ${PUBLIC_ISSUER_LABELS.join(' or ')}, bound_subject or bound_claims must name a project or ` +
  'an owner';

/** Whether a logged write of a role would admit strangers. See `OperationDeclaration.checkLogged`. */
export async function checkLoggedRole(sent: RoleFields, { hidden, view }: LoggedRequest): Promise<string | undefined> {
  const config = view && (await configs.get(view));
  if (config && !hasPublicIssuer(config)) return undefined;
  const role = bindingsOf(sent, view && (await roles.get(view, sent.name)));
  const hasClaims = Object.keys(role.boundClaims.values ?? {}).length > 0;
  // Without claims, roles of each type are rejected alike.
  const deciding = ['bound_subject', 'bound_claims', ...(hasClaims ? ['role_type', 'bound_claims_type'] : [])];
  const missing = deciding.filter((name) => hidden.has(name));
  if (missing.length > 0) return `${PUBLIC_RULE}: the log hides ${missing.join(' and ')}`;
  if (config) refuseStrangers(config, hidden.has('role_type') ? { ...role, type: 'jwt' } : role);
  if (config || role.boundSubject !== '') return undefined;
  return hasClaims ? PUBLIC_RULE : `${PUBLIC_RULE}, and this role has neither`;
}
