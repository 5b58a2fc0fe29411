import { badRequest, defineSecretType } from '@coffer/sdk';
import { nounOf, requireAccount } from './account.ts';
import type { Kind } from './account.ts';
import { configOf } from './config.ts';
import type { Gcp } from './gcp.ts';
import { ignoreMissing } from './google-error.ts';
import { refuseOwnAccount } from './own-account.ts';
import { deleteObject, iamUrl } from './service-accounts.ts';

export interface KeyLease {
  readonly kind: Kind;
  readonly name: string;
  readonly bindingsHash: string;
  readonly keyName: string;
  readonly createdMs: number;
}

export const keySecret = defineSecretType('service_account_key', {
  async renew(gcp: Gcp, lease: KeyLease, { view, request: { signal }, incrementSeconds }) {
    const { kind, name, keyName } = lease;
    const { email, bindingsHash } = await requireAccount(view, kind, name);
    if (bindingsHash !== lease.bindingsHash || !keyName.includes(`/${email}/`))
      throw badRequest(`the bindings or the service account of ${nounOf(kind)} "${name}" changed; request a new key`);
    await refuseOwnAccount(gcp, kind, email, signal);
    const key = await gcp.call(`read ${keyName}`, { url: iamUrl(keyName), signal }).catch(ignoreMissing);
    if (!key && !gcp.isNew(lease)) throw badRequest(`${keyName} no longer exists`);
    const { ttlSeconds, maxTtlSeconds } = await configOf(view);
    return { ttlSeconds: incrementSeconds || ttlSeconds, maxTtlSeconds };
  },
  async revoke(gcp: Gcp, { keyName: name, createdMs }: KeyLease, context) {
    const key = { type: 'key', name, createdMs } as const;
    await gcp.servers.tryEach(context, async (route) => {
      await gcp.through(route, (through) => deleteObject(through, key, context.request.signal));
      return true;
    });
  },
});
