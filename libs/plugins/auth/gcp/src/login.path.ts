import { RequestError, badRequest, boundsDigest, definePath, field, isAllowedFrom, returns } from '@coffer/sdk';
import type { AliasClaim } from '@coffer/sdk';
import { authorize } from './authorize.ts';
import { configOf } from './config.ts';
import type { Config } from './config.ts';
import type { GcpMount } from './gcp-mount.ts';
import type { ServiceAccount } from './google-api.ts';
import { roles, tokenBoundsOf } from './role.ts';
import type { Role } from './role.ts';
import { verifyToken } from './verify-token.ts';
import type { ClaimedInstance } from './verify-token.ts';

export const loginPath = definePath('login', {
  fields: {
    role: field.lowerCaseString('Name of the role.', { default: '' }),
    jwt: field.string(
      "Signed JWT of a service account, or identity token of an instance, for the audience 'vault/ROLE'.",
      {
        default: '',
        secret: true,
      },
    ),
  },
  help: { synopsis: 'Authenticates with a JWT of a service account or an instance.' },
  unauthenticated: true,
  login: true,
  update: {
    summary: 'Log in',
    response: returns.auth,
    handler: async (gcp: GcpMount, { role: name, jwt }, context) => {
      if (name === '') throw badRequest('role is required');
      const role = await roles.get(context.view, name);
      if (!role) throw badRequest(`role "${name}" not found`);
      if (jwt === '') throw badRequest('jwt argument is required');
      if (!isAllowedFrom(context.request.connection.remoteAddress, role.parameters.boundCidrs))
        throw new RequestError('permission-denied');
      const config = await configOf(context.view);
      const subject = await verifyToken(gcp, gcp.signingKeys(config), jwt, { name, role }, context);
      if (role.type === 'iam' && subject.instance && !role.allowsInstances)
        throw badRequest('the role does not accept instance identity tokens: allow_gce_inference is false');
      const instance = role.type === 'gce' ? subject.instance : undefined;
      const what = 'failed to verify the login with Google Cloud';
      const { account, groupAliases } = await gcp.lookups.run(context.request, what, async (signal) => {
        const api = await gcp.api(config, signal);
        const found = await authorize(api, role, { account: subject.account, instance });
        const project = instance?.project ?? found.projectId;
        return { account: found, groupAliases: role.addsGroupAliases ? await api.ancestry(project) : [] };
      });
      const alias = aliasOf(config, role, metadataOf(name, account, instance));
      return {
        login: {
          displayName: instance?.name ?? account.email,
          subject: instance ? `${name}/${instance.name}` : account.email,
          policies: role.parameters.policies,
          metadata: alias.metadata,
          alias,
          groupAliases,
          parameters: role.parameters,
          renewable: true,
          internal: {
            role: name,
            account: account.uniqueId,
            bounds: boundsDigest(tokenBoundsOf(role)),
            ...(instance && { instance }),
            ...(subject.instance && !instance && { isInferred: true }),
          },
        },
      };
    },
  },
});

type Metadata = Readonly<Record<string, string>>;

const metadataOf = (role: string, account: ServiceAccount, instance: ClaimedInstance | undefined): Metadata => ({
  role,
  project_id: instance?.project ?? account.projectId,
  service_account_id: account.uniqueId,
  service_account_email: account.email,
  ...(instance && {
    project_number: instance.projectNumber,
    zone: instance.zone,
    instance_id: instance.id,
    instance_name: instance.name,
    instance_creation_timestamp: instance.created,
  }),
});

function aliasOf(config: Config, role: Role, all: Metadata): Required<AliasClaim> {
  const isIam = role.type === 'iam';
  const wanted = isIam ? config.iamMetadata : config.gceMetadata;
  const metadata = Object.fromEntries(Object.entries(all).filter(([key]) => wanted.includes(key)));
  const { service_account_id: uniqueId = '', instance_id: instanceId = '' } = all;
  if (isIam && config.iamAlias === 'unique_id') return { name: uniqueId, metadata };
  if (!isIam && config.gceAlias === 'instance_id') return { name: `gce-${instanceId}`, metadata };
  return { name: role.id, metadata };
}
