import { badRequest } from '@coffer/sdk';
import type { GoogleApi, InstanceName, ServiceAccount } from './google-api.ts';
import type { Role } from './role.ts';

/** The caller of a login, as its token keeps it for renewals. */
export interface Caller {
  /** The email address or the unique ID of a service account. */
  readonly account: string;
  /** For gce roles. */
  readonly instance?: (InstanceName & { readonly id: string }) | undefined;
}

/** Checks the caller against the role and against its present state in Google Cloud. @throws RequestError */
export async function authorize(api: GoogleApi, role: Role, caller: Caller): Promise<ServiceAccount> {
  if (role.type === 'gce') await authorizeInstance(api, role, caller);
  const account = await api.serviceAccount(caller.account);
  if (!account) throw badRequest(`service account "${caller.account}" was not found`);
  const { email, uniqueId, projectId, isDisabled } = account;
  if (isDisabled) throw badRequest(`service account "${email}" is disabled`);
  if (role.type === 'iam' && !allows(role.projects, projectId))
    throw badRequest(`service account "${email}" is not in the bound projects of the role`);
  const names = role.type === 'iam' ? [email, uniqueId, '*'] : [email, uniqueId];
  if (!names.some((name) => allows(role.serviceAccounts, name)))
    throw badRequest(`service account ${email} (id: ${uniqueId}) is not authorized for role`);
  return account;
}

const allows = (bound: readonly string[], value: string): boolean => bound.length === 0 || bound.includes(value);

async function authorizeInstance(api: GoogleApi, role: Role, { instance }: Caller): Promise<void> {
  if (!instance) throw badRequest('expected JWT to have claims with GCE metadata: request it with format=full');
  const reject = (reason: string): Error => badRequest(`instance "${instance.name}" ${reason}`);
  const region = instance.zone.replace(/-[^-]+$/, '');
  const isZonal = role.zones.length > 0;
  if (!allows(role.projects, instance.project)) throw reject('is not in the bound projects of the role');
  if (!allows(role.zones, instance.zone)) throw reject('is not in the bound zones of the role');
  if (!isZonal && !allows(role.regions, region)) throw reject('is not in the bound regions of the role');
  const found = await api.instance(instance);
  // Another instance may have taken the name since.
  if (found?.id !== instance.id) throw reject('was not found');
  if (!ACTIVE.includes(found.status)) throw reject(`is not running: its status is ${found.status}`);
  const missing = role.labels.find(([key, value]) => found.labels[key] !== value);
  if (missing) throw reject(`is missing the bound label "${missing.join(':')}"`);
  if (role.instanceGroups.length === 0) return;
  const location = isZonal ? `zones/${instance.zone}` : `regions/${region}`;
  for (const group of role.instanceGroups) if (await api.isInGroup(instance, location, group)) return;
  throw reject('is not in the bound instance groups of the role');
}

const ACTIVE = ['PROVISIONING', 'STAGING', 'RUNNING'];
