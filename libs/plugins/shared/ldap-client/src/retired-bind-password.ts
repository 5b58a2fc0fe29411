import { RetiredCredentials, keepsStoredPassword } from '@coffer/schedule';
import type { CredentialSpec } from '@coffer/schedule';
import { RequestError } from '@coffer/sdk';
import type { Collection, MountContext, RequestContext, RootCredential, StorageView } from '@coffer/sdk';
import type { RotatingConfig } from './bind-password.ts';
import { DirectoryError } from './directory-error.ts';
import { leadsElsewhere } from './directory-fields.ts';
import { Directory } from './directory.ts';
import { partsOfDn } from './distinguished-name.ts';

interface BindConfig extends RotatingConfig {
  readonly rotationUrl?: string;
}

const accountOf = ({ directory: { bindDn } }: BindConfig): string =>
  JSON.stringify(partsOfDn(bindDn) ?? bindDn).toLowerCase();

const bindDnOf = ({ directory }: BindConfig): string => directory.bindDn;

const withPassword = <C extends BindConfig>(config: C, bindPassword: string): C => ({
  ...config,
  directory: { ...config.directory, bindPassword },
});

/** @throws RequestError */
async function bind({ directory: settings }: BindConfig, name: string, signal: AbortSignal): Promise<void> {
  try {
    (await Directory.connect(settings, signal, undefined, (one) => one.bind(name, settings.bindPassword))).close();
  } catch (error) {
    throw error instanceof DirectoryError ? new RequestError('outside-failed', error.message, { cause: error }) : error;
  }
}

/** Whether a write makes rotations bind at a server that the configuration did not name. */
export const hasNewRotationUrl = (before: BindConfig, rotationUrl = ''): boolean =>
  !['', before.rotationUrl, before.directory.url].includes(rotationUrl);

const isMoved = (before: BindConfig, after: BindConfig): boolean =>
  accountOf(before) !== accountOf(after) ||
  leadsElsewhere(before.directory, after.directory) ||
  hasNewRotationUrl(before, after.rotationUrl);

/** How a mount holds its bind password, in the record `name` of `configs`. */
export const bindCredential = <C extends BindConfig>(
  configs: Collection<C>,
  name: string,
  bindNameOf: (config: C) => string = bindDnOf,
): CredentialSpec<C> => ({
  field: 'bindpass',
  configs: { get: (view) => configs.get(view, name), put: (view, _, config) => configs.put(view, name, config) },
  secretOf: ({ directory }) => directory.bindPassword,
  pendingOf: (config) => (config.nextPassword ? withPassword(config, config.nextPassword) : undefined),
  withCredential: (config, from) => withPassword(config, from.directory.bindPassword),
  isMoved,
  acceptsFormer: true,
  authenticate: (config, signal) => bind(config, bindNameOf(config), signal),
});

/** The same for a restore. */
export const rootBindPassword = <C extends BindConfig>(): RootCredential<C> => ({
  hasSecret: ({ directory }) => directory.bindPassword !== '',
  isMoved,
  withCredentialOf: (config, { directory, nextPassword, formerPassword, changedMs }) => ({
    ...withPassword(config, directory.bindPassword),
    nextPassword,
    formerPassword,
    changedMs,
  }),
});

/** The configuration after a rotation that began with `former`, whose password is recorded as retired. */
export async function withBindPassword<C extends BindConfig>(
  mount: MountContext,
  config: C,
  { former, password, view }: { readonly former: C; readonly password: string; readonly view: StorageView },
): Promise<C> {
  // Another account may have been configured meanwhile.
  if (config.directory.bindDn !== former.directory.bindDn) return config;
  const formerPassword = former.directory.bindPassword;
  await new RetiredCredentials(mount, view).add(formerPassword, password);
  const directory = { ...config.directory, bindPassword: password };
  return { ...config, directory, formerPassword, changedMs: mount.clock.nowMs() };
}

/** The configuration to store in place of `after`: with the stored password, if a rotation has replaced `sent`. */
export async function withValidBindPassword<C extends BindConfig>(
  mount: MountContext,
  context: RequestContext,
  { sent, before, after }: { readonly sent: string | undefined; readonly before: C | undefined; readonly after: C },
  bindNameOf: (config: C) => string = bindDnOf,
): Promise<C> {
  if (!before) return after;
  const { nextPassword, formerPassword, changedMs } = before;
  const { bindPassword } = before.directory;
  const isKept = await keepsStoredPassword(mount, context, {
    field: 'bindpass',
    sent,
    stored: bindPassword,
    pending: nextPassword,
    former: formerPassword,
    isMoved: isMoved(before, after),
    logIn: (password, signal) => bind(withPassword(after, password), bindNameOf(after), signal),
  });
  if (!isKept) return after;
  return { ...withPassword(after, bindPassword), nextPassword, formerPassword, changedMs };
}
