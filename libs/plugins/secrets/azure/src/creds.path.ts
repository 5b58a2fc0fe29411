import { badRequest, definePath, defineSecretType, field } from '@coffer/sdk';
import type { ReadableView } from '@coffer/sdk';
import type { AzureObject, OwnedObjects } from './azure-object.ts';
import { configs } from './azure.ts';
import type { Azure } from './azure.ts';
import { Creation } from './creation.ts';
import { refuseOwnApplication } from './own-application.ts';
import { pendingRemoval, removeObjects } from './removal.ts';
import { roles } from './role.ts';
import type { Role } from './role.ts';

const SECRET_TTL_SECONDS = 3650 * 86_400;

export interface Lease extends OwnedObjects {
  readonly role: string;
  /** When the secret expires in Azure. Missing in imported leases that do not say. */
  readonly endMs?: number;
}

interface Credential {
  readonly clientId: string;
  readonly secret: string;
  readonly objects: readonly AzureObject[];
}

async function roleOf(view: ReadableView, name: string): Promise<Role> {
  const role = await roles.get(view, name);
  if (!role) throw badRequest(`role '${name}' does not exist`);
  return role;
}

export const clientSecret = defineSecretType('client-secret', {
  async renew(azure: Azure, { role: name, endMs = Infinity }: Lease, { view, incrementSeconds, issuedMs }) {
    const role = await roleOf(view, name);
    refuseOwnApplication(role, azure.clientIdOf(await configs.get(view)));
    const validSeconds = Math.max(1, Math.round((endMs - issuedMs) / 1000));
    return {
      ttlSeconds: incrementSeconds || role.ttlSeconds,
      maxTtlSeconds: Math.min(role.maxTtlSeconds || role.explicitMaxTtlSeconds || SECRET_TTL_SECONDS, validSeconds),
    };
  },
  async revoke(azure: Azure, lease: Lease, context) {
    const credential = { name: lease.objects.at(-1)?.id ?? lease.role, server: lease.server };
    await azure.servers.revoke(context, credential, (route) =>
      azure.through(route, context.request.signal, (tenant) => removeObjects(tenant, lease)),
    );
  },
});

async function issue(creation: Creation, role: Role, endMs: number): Promise<Credential> {
  if (role.application) {
    const { secret, password } = await creation.applicationPassword(endMs);
    return { clientId: role.clientId, secret, objects: [password] };
  }
  const principal = await creation.principal('vault');
  const secret = await creation.principalPassword(principal, endMs);
  return { ...(await creation.withGrants(principal)), secret };
}

export const credsPath = definePath('creds/:role', {
  fields: { role: field.lowerCaseString('Name of the role.', { default: '', word: true }) },
  dependsOn: (_: Azure, { role }, { view }) => roles.has(view, role),
  help: { synopsis: 'Generates a client ID and a client secret.' },
  read: {
    summary: 'Generate credentials',
    runs: 'active',
    handler: async (azure: Azure, { role: name }, context) => {
      const role = await roleOf(context.view, name);
      const { ttlSeconds, maxTtlSeconds, explicitMaxTtlSeconds, isPermanentlyDeleted } = role;
      return context.outside(pendingRemoval, async (begin, signal) => {
        const tenant = await azure.tenant(signal);
        refuseOwnApplication(role, tenant.clientId);
        const endMs = context.nowMs + (explicitMaxTtlSeconds || SECRET_TTL_SECONDS) * 1000;
        const { clientId, secret, objects } = await issue(new Creation(tenant, name, role, begin), role, endMs);
        const lease = { role: name, server: tenant.server, objects, isPermanentlyDeleted, endMs };
        return {
          data: { client_id: clientId, client_secret: secret },
          secret: clientSecret.grant(lease, { ttlSeconds, maxTtlSeconds: maxTtlSeconds || explicitMaxTtlSeconds }),
        };
      });
    },
  },
});
