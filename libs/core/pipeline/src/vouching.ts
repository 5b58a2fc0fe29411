import { AssertionFailure, isPromise } from '@coffer/kernel';
import type { Secret } from '@coffer/kernel';
import { RequestError, isAllowedFrom } from '@coffer/sdk';
import type { Located, TokenEntry } from '@coffer/core-api';
import { classify, timeUnknown } from './classify-error.ts';
import type { CoreServices, NodeStatus } from './node-status.ts';
import type { StageContext } from './stage.ts';
import { tooLargeForAnybody } from './stages/guest-body.ts';

/**
 * Whether a token is good where it comes from, as far as this node has heard: enough to let its holder send more than a
 * stranger may. Spends no use and judges no policy.
 */
export async function isKnown(
  services: CoreServices | undefined,
  token: Secret<string>,
  remoteAddress: string,
): Promise<boolean> {
  const entry = await services?.tokens.lookup(token);
  return services !== undefined && entry !== undefined && (await isGood(services, entry, remoteAddress));
}

/**
 * Names a token, however it is spelled. Undefined where this node does not know it, or would have to ask a database: a
 * token in use is in its cache.
 */
export function saltedIdAtOnce(
  { node, log }: Pick<StageContext, 'node' | 'log'>,
  token: Secret<string>,
): string | undefined {
  const failed = (error: unknown): void => {
    if (error instanceof AssertionFailure) throw error;
    log.debug('a token could not be looked up, and counts as none', { error });
  };
  try {
    const found = node.services()?.tokens.lookup(token);
    if (!isPromise(found)) return found?.saltedId;
    found.catch(failed);
  } catch (error) {
    failed(error);
  }
  return undefined;
}

/** @throws RequestError `too-large` where a path needs no token: no token vouches for a large body there */
export function refuseLargeAtOpenPath(node: NodeStatus, { namespace, path }: Located): void {
  if (node.services()?.router.route(namespace, path)?.path?.unauthenticated) throw tooLargeForAnybody();
}

/** How long a standby asks for the newest state, in milliseconds. */
const ASKING_MS_MAX = 10_000;

/**
 * The same for sure. A standby may not have heard yet of a token that was just made; so it asks before it says no.
 *
 * @throws RequestError where the token is not good, or that cannot be found out: what any request with this token is
 * told, so that programs log in again, or try another node
 */
export async function vouchFor(node: NodeStatus, token: Secret<string>, remoteAddress: string): Promise<void> {
  if (await isSurelyKnown(node, token, remoteAddress)) return;
  if (!node.services()) throw new RequestError('sealed');
  throw node.knowsTime?.() === false ? timeUnknown() : new RequestError('invalid-token');
}

async function isSurelyKnown(node: NodeStatus, token: Secret<string>, remoteAddress: string): Promise<boolean> {
  try {
    const services = node.services();
    if (await isKnown(services, token, remoteAddress)) return true;
    if (!services || node.ha().role === 'active') return false;
    await services.barrier.readBarrier(AbortSignal.timeout(ASKING_MS_MAX));
    return await isKnown(services, token, remoteAddress);
  } catch (error) {
    throw classify(error);
  }
}

async function isGood({ identity }: CoreServices, entry: TokenEntry, remoteAddress: string): Promise<boolean> {
  // It says that an answer was wrapped, and nothing of its holder.
  if (entry.wrapping) return false;
  if (!isAllowedFrom(remoteAddress, entry.boundCidrs)) return false;
  return entry.entityId === '' || !(await identity.isBarred(entry.entityId));
}
