import type { RequestContext } from '../context.ts';
import { badRequest } from '../errors.ts';

/** A change that would send a credential which the request does not contain to a new address. */
export interface CredentialMove {
  /** The field of the credential, such as `password`, or a description if it has none. */
  readonly credential: string;
  /** Completes "when …": `host or port changes`. */
  readonly change: string;
  /** What to do if the credential cannot be part of the request, as an imperative in lower case. */
  readonly remedy?: string;
}

/**
 * Call it before the credential is sent or the address is stored. A caller who may write a configuration cannot read
 * its credentials, and could otherwise obtain them by naming a server of their own.
 *
 * @throws RequestError `bad-request` unless the move is allowed
 */
export type CredentialGuard = (move: CredentialMove) => void;

const problemOf = ({ credential, change, remedy }: CredentialMove): string =>
  remedy === undefined
    ? `${credential} must be sent again when ${change}`
    : `${credential} would be sent to another server when ${change}: ${remedy}`;

/** The guard for connection tests, which allows no move: they leave no configuration behind that would show it. */
export const strictCredentialGuard: CredentialGuard = (move) => {
  throw badRequest(`${problemOf(move)}: a connection test never sends a stored credential to a new address`);
};

/** The guard for a configuration write. It allows a privileged caller's move, with a warning. */
export async function credentialGuard(context: RequestContext): Promise<CredentialGuard> {
  const isAllowed = await context.mayMoveCredentials?.();
  return (move) => {
    if (isAllowed) {
      context.warn(`${move.credential} is now used with the new server settings: check that they are correct`);
      return;
    }
    const terraform = move.remedy === undefined ? ' (in Terraform, raise its _wo_version, if it has one)' : '';
    // An external plugin is not told the capabilities of the caller.
    const privileged = context.mayMoveCredentials
      ? '. Alternatively, use a root token, or sudo on this path if sys/config/credential-moves has allow_sudo=true'
      : '';
    throw badRequest(problemOf(move) + terraform + privileged);
  };
}
