import type { LoginRenewal, LoginToRenew, RequestContext } from '@coffer/sdk';
import { coreContext } from '@coffer/core-authorizer';
import { askEngine } from './mount-at-work.ts';
import type { LiveMount } from '@coffer/core-api';
import { MountView } from '@coffer/core-records';
import { nothingOutside } from './outside-work.ts';

/** What an auth method says of a login that it has answered before. */
export type AnsweredAgain =
  /** The method has nothing to say: a login stays as it is. */
  | { readonly asked: false; readonly renewal?: undefined }
  /** Without a renewal: there is nobody any more whose login it could be. */
  | { readonly asked: true; readonly renewal: LoginRenewal | undefined };

/**
 * Asks an auth method whether a login of its is still good, and for what.
 *
 * @throws RequestError where it refuses, or cannot tell
 */
export async function askAgain(mount: LiveMount, login: LoginToRenew, context: RequestContext): Promise<AnsweredAgain> {
  const { renewLogin } = mount.type;
  if (!renewLogin) return { asked: false };
  if (!mount.type.renewsLocally) await coreContext(context).confirmLeadership?.();
  const view = new MountView(coreContext(context).transaction, mount.storagePrefix);
  const renewal = await askEngine(mount, () =>
    renewLogin.call(mount.type, mount.engine, login, { ...context, view, relativePath: '', outside: nothingOutside }),
  );
  return { asked: true, renewal };
}
