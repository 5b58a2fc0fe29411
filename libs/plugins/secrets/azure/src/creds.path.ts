import { CloudFailure } from '@coffer/cloud-client';
import type { Lifetime } from '@coffer/schedule/azure';
import {
  badRequest,
  definePath,
  defineSecretType,
  field,
  invalidField,
  requestedTtlField,
  withRequestedTtl,
} from '@coffer/sdk';
import type { ReadableView } from '@coffer/sdk';
import { REPLICATION_MS } from './azure-object.ts';
import type { AzureObject, OwnedObjects } from './azure-object.ts';
import { configs } from './azure.ts';
import type { Azure } from './azure.ts';
import { Creation } from './creation.ts';
import type { Password } from './creation.ts';
import { refuseOwnApplication } from './own-application.ts';
import { pendingRemoval, removeObjects } from './removal.ts';
import { roles } from './role.ts';
import type { Role } from './role.ts';

/** How long a secret outlives its lease: the request takes time, and clocks differ. */
const MARGIN_SECONDS = 300;

export interface Lease extends OwnedObjects {
  readonly role: string;
  /** When the secret expires in Azure. Missing in imported leases that do not say. */
  readonly endMs?: number;
}

interface Credential extends Password {
  readonly clientId: string;
  readonly objects: readonly AzureObject[];
}

async function roleOf(view: ReadableView, name: string): Promise<Role> {
  const role = await roles.get(view, name);
  if (!role) throw badRequest(`role '${name}' does not exist`);
  return role;
}

/** The maximum TTL of a lease that began at `issuedMs` and must not outlast its secret; 0 for the mount's. */
function maxTtlSecondsOf(role: Role, issuedMs: number, endMs: number | undefined): number {
  const ofRole = role.maxTtlSeconds || role.explicitMaxTtlSeconds;
  if (endMs === undefined) return ofRole;
  const validSeconds = Math.max(1, Math.floor((endMs - issuedMs) / 1000));
  return Math.min(ofRole || Infinity, validSeconds);
}

/** `explicit_max_ttl`, or else as long as renewals can extend the lease. */
function secretLifetime({ maxTtlSeconds, explicitMaxTtlSeconds }: Role, mountMaxTtlSeconds: number): Lifetime {
  const leaseSeconds = Math.min(maxTtlSeconds || Infinity, mountMaxTtlSeconds);
  return { seconds: explicitMaxTtlSeconds || leaseSeconds + MARGIN_SECONDS, field: 'explicit_max_ttl' };
}

/**
 * Whether a lease's secret has ended with its application, as when a role with `persist_app` is deleted and written
 * again. Azure is asked only if the role has another application by now.
 *
 * @throws RequestError if Azure fails
 */
async function hasLostApplication(azure: Azure, lease: Lease, role: Role, signal: AbortSignal): Promise<boolean> {
  const password = lease.objects.find(({ kind }) => kind === 'password');
  if (!password?.application || password.application === role.application) return false;
  if (azure.absences.of(password)) return true;
  if (azure.mount.clock.nowMs() < password.createdMs + REPLICATION_MS) return false;
  try {
    const { server, graph } = await azure.tenant(signal);
    return server === lease.server && !(await graph.call('GET', ['applications', password.application]));
  } catch (error) {
    // The mount may have lost its access to an application that it no longer uses. A missing one gets status 404.
    if (error instanceof CloudFailure && error.cloudStatus === 403) return false;
    throw error;
  }
}

export const clientSecret = defineSecretType('client-secret', {
  namedBy: ['objects'],
  async renew(azure: Azure, lease: Lease, { view, request, incrementSeconds, issuedMs }) {
    const { role: name, endMs } = lease;
    const role = await roleOf(view, name);
    const config = await configs.get(view);
    refuseOwnApplication(role, azure.clientIdOf(config));
    if (config && (await hasLostApplication(azure, lease, role, request.signal)))
      throw badRequest("the secret's application no longer exists; request new credentials");
    return {
      ttlSeconds: incrementSeconds || role.ttlSeconds,
      maxTtlSeconds: maxTtlSecondsOf(role, issuedMs, endMs),
    };
  },
  async revoke(azure: Azure, lease: Lease, context) {
    const credential = { name: lease.objects.at(-1)?.id ?? lease.role, server: lease.server };
    await azure.servers.revoke(context, credential, (route) =>
      azure.through(route, context.request.signal, (tenant) => removeObjects(tenant, lease)),
    );
  },
});

async function issue(creation: Creation, role: Role, lifetime: Lifetime): Promise<Credential> {
  if (role.application) {
    const { object, ...password } = await creation.applicationPassword(lifetime);
    return { ...password, clientId: role.clientId, objects: [object] };
  }
  const principal = await creation.principal('vault');
  const password = await creation.principalPassword(principal, lifetime);
  const { clientId, objects } = await creation.withGrants(principal);
  return { ...password, clientId, objects };
}

export const credsPath = definePath('creds/:role', {
  fields: { role: field.lowerCaseString('Name of the role.', { default: '', word: true }), ttl: requestedTtlField },
  limitedBy: ['roles/:role'],
  dependsOn: (_: Azure, { role }, { view }) => roles.has(view, role),
  help: { synopsis: 'Generates a client ID and a client secret.' },
  read: {
    summary: 'Generate credentials',
    runs: 'active',
    handler: async (azure: Azure, { role: name, ttl }, context) => {
      const role = await roleOf(context.view, name);
      const lifetime = secretLifetime(role, azure.mount.system.maxLeaseTtlSeconds());
      const issued = await context.outside({ ...pendingRemoval, onlyCreates: true }, async (begin, signal) => {
        const tenant = await azure.tenant(signal);
        refuseOwnApplication(role, tenant.clientId);
        return { ...(await issue(new Creation(tenant, name, role, begin), role, lifetime)), server: tenant.server };
      });
      const { clientId, secret, server, objects, endMs } = issued;
      const nowMs = azure.mount.clock.nowMs();
      if (endMs <= nowMs)
        throw invalidField('explicit_max_ttl', 'the secret expired while Azure was creating it; raise it');
      if (issued.isShortened)
        context.warn(
          `the tenant's app management policy limits the lifetime of secrets: the lease ends by ${new Date(endMs).toISOString()}`,
        );
      const lease = { role: name, server, objects, isPermanentlyDeleted: role.isPermanentlyDeleted, endMs };
      const maxTtlSeconds = maxTtlSecondsOf(role, nowMs, endMs);
      const grant = clientSecret.grant(lease, { ttlSeconds: role.ttlSeconds, maxTtlSeconds });
      return withRequestedTtl({ data: { client_id: clientId, client_secret: secret }, secret: grant }, ttl, context);
    },
  },
});
