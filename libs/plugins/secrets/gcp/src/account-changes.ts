/* A change first creates what is new, then stores the account, and last removes what it replaced. */
import { Throttled } from '@coffer/cloud-client';
import { accountName } from '@coffer/schedule/google';
import { badRequest } from '@coffer/sdk';
import type { RequestContext, RequestError, ResponseWith, StorageView } from '@coffer/sdk';
import { createTokenKey } from './access-tokens.ts';
import { accounts, nounOf } from './account.ts';
import type { Account, Kind } from './account.ts';
import { cleanupId, cleanupItems } from './cleanup-item.ts';
import type { CleanupItem } from './cleanup-item.ts';
import { creating, scheduleCleanup, tryCleanup } from './cleanup.ts';
import { forgetDeletion } from './deleted-accounts.ts';
import type { Gcp } from './gcp.ts';
import { GoogleError } from './google-error.ts';
import { describeGrant, grantRoles, grantsOf, ownGrants, without } from './grants.ts';
import type { Grant } from './grants.ts';
import { refuseOwnAccount } from './own-account.ts';
import { requireResource } from './resource.ts';
import { createAccount, lookUpAccount } from './service-accounts.ts';
import type { Attempt } from './service-accounts.ts';

interface Change {
  readonly kind: Kind;
  readonly name: string;
  readonly before: Account | undefined;
  readonly rotates?: 'account' | 'key';
}

const bindingsItem = ({ email, revision }: Account): CleanupItem => ({
  type: 'bindings',
  name: email,
  createdMs: 0,
  request: revision,
});

interface Provisioned {
  readonly account: Account;
  /** Roles that the account has, but not through this mount. */
  readonly unlisted: readonly Grant[];
}

/** Gives an existing service account its roles, and its key if it needs a new one. */
async function equip(attempt: Attempt, change: Change, account: Account, needsRoles: boolean): Promise<Provisioned> {
  const { gcp, begin, signal } = attempt;
  const { kind, before, rotates } = change;
  await refuseOwnAccount(gcp, kind, account.email, signal);
  let unlisted: Grant[] = [];
  if (needsRoles && Object.keys(account.bindings).length > 0) {
    await begin(bindingsItem(account));
    unlisted = await grantRoles(gcp, account, kind === 'roleset', signal);
  }
  if (rotates !== 'key' && account.email === before?.email) return { account, unlisted };
  const needsKey = kind !== 'impersonated-account' && account.secretType === 'access_token';
  const tokenKey = needsKey ? await createTokenKey(attempt, account) : undefined;
  return { account: { ...account, tokenKey }, unlisted };
}

async function provision(attempt: Attempt, change: Change, wanted: Account): Promise<Provisioned> {
  const { kind, name, before, rotates } = change;
  // After a restore or an outside change, IAM may lack the stored bindings.
  const isReapplied = kind === 'static-account' && !rotates;
  const needsRoles = isReapplied || rotates === 'account' || wanted.bindingsHash !== before?.bindingsHash;
  if (needsRoles) for (const resource of Object.keys(wanted.bindings)) requireResource(resource);
  const account = { ...wanted, revision: attempt.gcp.mount.random.uuid() };
  if (kind === 'roleset' && needsRoles) {
    const created = await createAccount(attempt, wanted.project, name);
    return equip(attempt, change, { ...account, ...created }, needsRoles).catch((error: unknown) => {
      const rollback = `The new service account ${created.email} is deleted in the background, with its bindings; cleanup/ lists them until then`;
      throw error instanceof GoogleError || error instanceof Throttled ? error.adding(rollback) : error;
    });
  }
  const found = before ?? (await lookUpAccount(attempt, wanted.email));
  const { project, email, createdMs } = found;
  return equip(attempt, change, { ...account, project, email, createdMs }, needsRoles);
}

/** Whether a write leaves the keys and roles of existing service accounts as they are. */
function onlyCreates({ kind, before, rotates }: Change, wanted: Account): boolean {
  if (rotates) return false;
  if (kind === 'static-account' && Object.keys(wanted.bindings).length > 0) return false;
  return !before || before.bindingsHash === wanted.bindingsHash;
}

export async function writeAccount(
  gcp: Gcp,
  context: RequestContext,
  change: Change,
  wanted: Account,
): Promise<ResponseWith | undefined> {
  const { kind, name, before } = change;
  const intent = { ...creating, onlyCreates: onlyCreates(change, wanted) };
  const { basis, account, unlisted } = await context.outside(intent, async (begin, signal) => ({
    basis: before?.revision,
    ...(await provision({ gcp, begin, signal }, change, wanted)),
  }));
  // A handler that runs again gets the result of its first run.
  if (basis !== before?.revision) throw badRequest(`another request changed ${nounOf(kind)} "${name}"; try again`);
  accounts(kind).put(context.view, name, account);
  if (!before) await forgetDeletion(gcp, context.view, accountName(account));
  if (change.rotates === 'key' && !account.tokenKey)
    context.warn(`${account.email} has no stored key: its organization forbids keys, so the mount impersonates it`);
  for (const grant of without(unlisted, grantsOf(before?.bindings ?? {})))
    context.warn(`${account.email} also has ${describeGrant(grant)}, which this mount does not manage`);
  return retire(gcp, context, change, account);
}

/**
 * Schedules the removal of what only the former version of an account needed.
 *
 * @param after undefined if it is deleted
 */
export async function scheduleRetirement(
  gcp: Gcp,
  view: StorageView,
  { kind, before }: { readonly kind: Kind; readonly before: Account },
  after?: Account,
): Promise<{ readonly items: readonly CleanupItem[]; readonly warnings: string[] }> {
  const { email, tokenKey, createdMs } = before;
  gcp.reserved.delete(before.revision);
  const dropped = without(grantsOf(before.bindings), after?.email === email ? grantsOf(after.bindings) : []);
  const foreign = without(dropped, (await ownGrants.get(view, email)) ?? []).map(describeGrant);
  const warnings = foreign.map((grant) => `${email} keeps ${grant}: this mount did not add that binding`);
  const items: CleanupItem[] = [];
  if (tokenKey && tokenKey.name !== after?.tokenKey?.name)
    items.push({ type: 'key', name: tokenKey.name, createdMs: tokenKey.createdMs });
  if (dropped.length > 0) items.push(bindingsItem(before));
  if (kind === 'roleset' && after?.email !== email)
    items.push({ type: 'service_account', name: accountName(before), createdMs });
  for (const item of items) await scheduleCleanup(gcp, view, item);
  return { items, warnings };
}

/**
 * Deletes rolesets and static accounts, with what the mount created for them. It stops at the first failure, so that
 * the others stay usable.
 *
 * @throws RequestError
 */
export async function deleteAllAccounts(gcp: Gcp, kinds: readonly Kind[], signal: AbortSignal): Promise<void> {
  const { mount } = gcp;
  await finishCleanups(gcp, signal);
  for (const kind of kinds)
    for (const name of await accounts(kind).list(mount.view)) {
      // Without valid credentials, nothing is deleted.
      await gcp.authenticate(signal);
      await mount.transact(async (view) => {
        const before = await accounts(kind).get(view, name);
        accounts(kind).delete(view, name);
        if (before) await scheduleRetirement(gcp, view, { kind, before });
      });
      await finishCleanups(gcp, signal);
    }
}

/** @throws RequestError the first failure, after all pending cleanups have been tried */
async function finishCleanups(gcp: Gcp, signal: AbortSignal): Promise<void> {
  const { view } = gcp.mount;
  let failure: RequestError | undefined;
  for (const id of await cleanupItems.list(view)) {
    // Only an operator can decide about such a key, and nobody has its private half.
    if ((await cleanupItems.get(view, id))?.type === 'unconfirmed_key') continue;
    const error = await tryCleanup(gcp, id, signal);
    failure ??= error;
  }
  if (failure) throw failure;
}

/** Removes what only the former version of an account needed. @param after undefined if it is deleted */
export async function retire(
  gcp: Gcp,
  { view }: RequestContext,
  { kind, before }: Change,
  after?: Account,
): Promise<ResponseWith | undefined> {
  if (!before) return undefined;
  const { items, warnings } = await scheduleRetirement(gcp, view, { kind, before }, after);
  const refusal = items.length > 0 && gcp.mount.system.takeoverRefusal?.();
  if (refusal) throw refusal;
  return {
    // These warnings are in the body, which Vault's clients show too: access remains that the caller meant to remove.
    async afterCommit() {
      for (const id of items.map(cleanupId)) {
        const error = await tryCleanup(gcp, id, gcp.mount.signal);
        if (error) warnings.push(`cleanup/${id} is pending, and is retried in the background: ${error.message}`);
      }
      return warnings.length > 0 ? { warnings } : undefined;
    },
  };
}
