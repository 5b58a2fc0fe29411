import { collection } from '@coffer/sdk';
import type { ReadableView, StorageView } from '@coffer/sdk';
import type { JWK } from 'jose';
import type { Directory } from './directory.ts';
import { AcmeProblem } from './problem.ts';

export interface Account {
  /** The directory that it belongs to. */
  readonly place: string;
  readonly status: 'valid' | 'deactivated' | 'revoked';
  readonly contact: readonly string[];
  readonly jwk: JWK;
  readonly thumbprint: string;
  /** In wall-clock milliseconds; 0: it is valid. */
  readonly endedMs: number;
  /** When it was made, or its last certificate ended that is forgotten. */
  readonly usedMs: number;
  /** The id of the binding that let it in; '' without. */
  readonly binding: string;
  /** In wall-clock milliseconds, of the account and of its binding. Optional in stored records. */
  readonly createdMs?: number;
  readonly bindingCreatedMs?: number;
}

/** By their ids. */
export const accounts = collection<Account>('acme/account/');
/** Their ids, by directory and thumbprint. */
const accountIds = collection<{ readonly id: string }>('acme/account-key/');

const keyName = (place: string, thumbprint: string): string => `${place}${thumbprint}`;

/** The account that has a key in this directory. */
export async function accountIdOf(
  view: ReadableView,
  { place }: Pick<Directory, 'place'>,
  thumbprint: string,
): Promise<string | undefined> {
  return (await accountIds.get(view, keyName(place, thumbprint)))?.id;
}

export function keepAccount(view: StorageView, id: string, account: Account, before?: Account): void {
  if (before && before.thumbprint !== account.thumbprint)
    accountIds.delete(view, keyName(before.place, before.thumbprint));
  accounts.put(view, id, account);
  accountIds.put(view, keyName(account.place, account.thumbprint), { id });
}

export function forgetAccount(view: StorageView, id: string, { place, thumbprint }: Account): void {
  accounts.delete(view, id);
  accountIds.delete(view, keyName(place, thumbprint));
}

/** @throws AcmeProblem where there is none of that id in the directory */
export async function findAccount(view: ReadableView, { place }: Directory, id: string): Promise<Account> {
  const account = await accounts.get(view, id);
  if (account?.place === place) return account;
  throw new AcmeProblem(
    'accountDoesNotExist',
    'account not found: the request specified an account that does not exist',
  );
}

/** @throws AcmeProblem for an account that may do nothing any more, or that nobody vouches for */
export function checkAccount({ status, binding }: Account, { config }: Directory): void {
  if (config.eab_policy === 'always-required' && binding === '')
    throw new AcmeProblem(
      'externalAccountRequired',
      "the request must include a value for the 'externalAccountBinding' field",
    );
  if (status !== 'valid')
    throw new AcmeProblem('unauthorized', `the client lacks sufficient authorization: account in status: ${status}`);
}
