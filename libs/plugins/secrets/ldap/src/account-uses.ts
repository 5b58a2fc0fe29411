/* The accounts that the mount uses, so that neither it nor another mount locks the other out. */
import { assert } from '@coffer/kernel';
import { bindAccountUse, directoryAccount, escapeDnValue } from '@coffer/ldap-client';
import type { StaticUser } from '@coffer/schedule';
import { claimAccount, claimTakeover, formerConfigUser, keysBelow } from '@coffer/sdk';
import type { AccountUse, ExternalAccounts, ReadableView, RequestContext } from '@coffer/sdk';
import { CONFIG, bindNameOf, configOf, configs } from './config.ts';
import type { Config } from './config.ts';
import type { Ldap } from './ldap.ts';
import { accountKey, managerOf } from './managed-accounts.ts';

/** The prefixes of the records that hold the passwords. */
const STATIC_ROLES = 'static-role/';
const LIBRARY_ACCOUNTS = 'library-account/';

function configUse(config: Config): AccountUse {
  const roleSettings = JSON.stringify([config.directory.url, config.search.userattr, config.search.userdn]);
  return { ...bindAccountUse('config', config, bindNameOf(config)), roleSettings };
}

/** An account that a static role or library manages. */
interface Managed {
  /** The API path of the role or library. */
  readonly by: string;
  readonly username: string;
  /** Undefined for an imported account, which the directory was never asked about. */
  readonly dn: string | undefined;
}

const keyOf = ({ by, username }: Managed): string =>
  by.startsWith(STATIC_ROLES) ? by : LIBRARY_ACCOUNTS + accountKey(username);

function managedUse({ directory, search }: Config, { by, username, dn }: Managed): AccountUse {
  const likelyDn = `${search.userattr}=${escapeDnValue(username)},${search.userdn}`;
  const { ids, qualifier } = directoryAccount(directory.url, dn ?? likelyDn, username);
  return { path: by, ids, qualifier: dn === undefined ? undefined : qualifier, isRotated: true };
}

/** @param key of a static role, which may have two accounts, or of a library's account */
async function recordUse(view: ReadableView, config: Config, key: string): Promise<AccountUse | undefined> {
  const record = await view.getJson<Pick<StaticUser, 'username' | 'alternation'>>(key);
  const useOf = async (username: string | undefined): Promise<AccountUse | undefined> => {
    if (username === undefined) return undefined;
    const manager = await managerOf(view, username);
    return manager && managedUse(config, { ...manager, username });
  };
  const served = await useOf(record?.username);
  const idle = await useOf(record?.alternation?.idle.username);
  if (!served || !idle) return served;
  const qualifier = served.qualifier && idle.qualifier && [served.qualifier, idle.qualifier].flat();
  return { ...served, ids: [...served.ids, ...idle.ids], qualifier };
}

export const externalAccounts: ExternalAccounts<Ldap> = {
  keys: [configs.key(CONFIG), STATIC_ROLES, LIBRARY_ACCOUNTS],
  async useOf(view, key): Promise<AccountUse | undefined> {
    const config = await configs.get(view, CONFIG);
    if (!config) return undefined;
    if (key === configs.key(CONFIG)) return configUse(config);
    return recordUse(view, config, key);
  },
  formerUser: formerConfigUser(configs.key(CONFIG), configUse),
};

/** Call it after `manage`, and before the account's password is changed. @throws RequestError */
export async function claimEntry(context: RequestContext, username: string, dn: string): Promise<void> {
  const manager = await managerOf(context.view, username);
  assert(manager !== undefined, 'a role or library manages the account');
  const managed = { by: manager.by, username, dn };
  await claimTakeover(context, keyOf(managed), managedUse(await configOf(context.view), managed));
}

/** Claims the bind account, and the accounts that move to another directory with it. @throws RequestError */
export async function claimConfigAccounts(
  context: RequestContext,
  before: Config | undefined,
  after: Config,
): Promise<void> {
  const { view } = context;
  await claimAccount(context, configs.key(CONFIG), configUse(after));
  if (before?.directory.url === after.directory.url) return;
  for (const prefix of [STATIC_ROLES, LIBRARY_ACCOUNTS])
    for (const key of await keysBelow(view, prefix))
      await claimAccount(context, key, await recordUse(view, after, key));
}
