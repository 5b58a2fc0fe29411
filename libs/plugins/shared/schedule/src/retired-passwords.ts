import { equalInConstantTime } from '@coffer/kernel';
import type { MountContext, RequestContext } from '@coffer/sdk';
import { isAccepted } from './credential-check.ts';
import type { Authenticate } from './credential-check.ts';
import { RetiredCredentials } from './retired-credentials.ts';
import type { CredentialWrite } from './retired-credentials.ts';

/** Unlike a cloud's key, a password can be reset to an earlier value, which only its server knows. */
export interface PasswordWrite extends CredentialWrite {
  /** As for `RetiredCredentials`. */
  readonly name?: string;
  /** The new password of an unfinished rotation. */
  readonly pending: string | undefined;
  /** The password before the last rotation, if the configuration has it. */
  readonly former?: string | undefined;
  /** With the settings of the write. Not called if it is a move. */
  readonly logIn: Authenticate<string>;
}

/** `RetiredCredentials.keepsStored` for a password. */
export function keepsStoredPassword(
  mount: MountContext,
  context: RequestContext,
  write: PasswordWrite,
): Promise<boolean> {
  const { pending, former = '', logIn } = write;
  const retired = new RetiredCredentials(mount, context.view, write.name);
  return retired.keepsStored(context, write, async (sent, stored) => {
    const isRetired = equalInConstantTime(sent, stored)
      ? pending !== undefined
      : equalInConstantTime(sent, former) || (await retired.has(sent));
    if (!isRetired) return false;
    // In this order: failed logins can lock the account, and Active Directory accepts an old password for an hour.
    return (await isAccepted(mount, logIn, pending ?? stored)) || !(await isAccepted(mount, logIn, sent));
  });
}
