import {
  RequestError,
  badRequest,
  boundsDigest,
  commonCidrs,
  definePath,
  field,
  inCidrs,
  returns,
  shortCidr,
} from '@coffer/sdk';
import type { RequestContext } from '@coffer/sdk';
import type { AppRole } from './approle.ts';
import { secretIds } from './role.ts';
import { boundsOf, roleIdDigest } from './role.ts';
import type { Role, SecretId } from './role.ts';

/**
 * One text for all that may be wrong with two ids, and for where they come from: nobody learns that one of them is
 * right.
 */
const REFUSAL = 'invalid role or secret ID';
/** The same without a secret id, which most roles need: it says nothing of the role id. */
const REFUSAL_OF_ONE = 'missing secret_id';

export const loginPath = definePath('login', {
  fields: {
    role_id: field.string('Identifier of the role.'),
    secret_id: field.string('A secret ID of the role.', { secret: true }),
  },
  help: { synopsis: 'Authenticates with a role ID and a secret ID.' },
  unauthenticated: true,
  login: true,
  localLogin: true,
  update: {
    summary: 'Log in',
    onlyStores: true,
    response: returns.auth,
    handler: async (engine: AppRole, fields, context) => {
      if (!fields.role_id) throw badRequest('missing role_id');
      const refusal = (): RequestError =>
        new RequestError('invalid-credentials', fields.secret_id ? REFUSAL : REFUSAL_OF_ONE);
      const role = await engine.roleById(context.view, fields.role_id.trim());
      const right = role && (await judge(engine, role, fields.secret_id, context));
      if (!right) throw refusal();
      const { parameters } = role;
      const { secretId } = right;
      const known = { role_name: role.name };
      // A role that was narrowed since the secret id was made counts as well.
      const boundCidrs = commonCidrs((secretId?.tokenBoundCidrs ?? []).map(shortCidr), parameters.boundCidrs);
      if (!boundCidrs) throw refusal();
      return {
        login: {
          displayName: '',
          subject: role.name,
          policies: parameters.policies,
          metadata: known,
          chosenMetadata: secretId?.metadata ?? {},
          alias: { name: role.roleId, metadata: known },
          parameters: { ...parameters, boundCidrs },
          renewable: true,
          internal: {
            role_name: role.name,
            role_id: roleIdDigest(role),
            address: context.request.connection.remoteAddress,
            bounds: boundsDigest(boundsOf(role)),
            ...(secretId && { secret_id_accessor: secretId.accessor }),
          },
          refusal,
        },
      };
    },
  },
});

/** Undefined for a secret id that is wrong, and for an address that role or secret id do not allow. */
async function judge(
  engine: AppRole,
  role: Role,
  text: string | undefined,
  { view, request, declareEffect }: RequestContext,
): Promise<{ readonly secretId: SecretId | undefined } | undefined> {
  // Looked for whatever else is wrong: an unknown role id takes one look that finds nothing, and so does a known one.
  const sent = text?.trim() ?? '';
  const found = await engine.secretId(view, role, sent);
  const isAllowed = (cidrs: readonly string[] | null | undefined): boolean =>
    !cidrs?.length || inCidrs(request.connection.remoteAddress, cidrs);
  if (!isAllowed(role.secretIdBoundCidrs) || !isAllowed(role.parameters.boundCidrs)) return undefined;
  if (!role.bindSecretId) return { secretId: undefined };
  if (sent === '' || !found || !isAllowed(found.secretId.cidrList)) return undefined;
  // In the login's own batch: two logins cannot share the last use.
  const { name, secretId } = found;
  if (secretId.numUses > 0) declareEffect?.('irreversible');
  if (secretId.numUses === 1) engine.destroy(view, name, secretId);
  else if (secretId.numUses > 1)
    secretIds.put(view, name, { ...secretId, numUses: secretId.numUses - 1, updatedMs: engine.mount.clock.nowMs() });
  return { secretId };
}
