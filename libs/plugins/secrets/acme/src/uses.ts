import { badRequest } from '@coffer/sdk';
import type { ReadableView, StorageView } from '@coffer/sdk';
import { uses } from './records.ts';
import type { Wish } from './records.ts';

const usesOf = (name: string, wish: Wish | undefined): readonly string[] =>
  wish ? [`account/${wish.account}/${name}`, `provider/${wish.provider}/${name}`] : [];

/** Notes which account and provider a certificate needs from now on. */
export function noteUses(view: StorageView, name: string, before: Wish | undefined, next: Wish | undefined): void {
  for (const use of usesOf(name, before)) uses.delete(view, use);
  for (const use of usesOf(name, next)) uses.put(view, use, true);
}

/** @throws RequestError where a certificate could not be renewed without it */
export async function refuseUsed(view: ReadableView, kind: 'account' | 'provider', name: string): Promise<void> {
  const [user] = await uses.list(view, `${kind}/${name}/`, { limit: 1 });
  if (user !== undefined)
    throw badRequest(`the certificate "${user}" uses the ${kind} "${name}": delete the certificate first`);
}
