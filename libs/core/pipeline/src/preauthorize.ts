import { AssertionFailure, isPromise } from '@coffer/kernel';
import type { Secret } from '@coffer/kernel';
import { ROOT_NAMESPACE, RequestError, isAllowedFrom } from '@coffer/sdk';
import { isNowhere } from '@coffer/core-router';
import type { Credentials, Located, TokenEntry } from '@coffer/core-api';
import { hasCapability } from '@coffer/core-authorizer';
import { classify, timeUnknown } from './classify-error.ts';
import type { CoreServices, NodeStatus } from './node-status.ts';
import type { StageContext } from './stage.ts';
import { UNAUTHENTICATED_BODY_BYTES_MAX } from './stages/unauthenticated-body.ts';
import { DENIED } from './stages/which-write.ts';

/** A request whose body has not been read or parsed yet. */
export type LargeBodySender = Credentials['request'] & { readonly token: Secret<string> };

const WRITES = ['create', 'update', 'patch'] as const;

/**
 * Whether a token is good where it comes from, as far as this node has heard: enough to trust its holder's
 * connection. Spends no use and judges no policy.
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
    log.debug('token lookup failed; treating the client as unauthenticated', { error });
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

/** Where a request goes, with the mounts of its namespace loaded. */
async function routeOf({ namespaces, mounts, router }: CoreServices, target: Located) {
  const { namespace, path } = await namespaces.resolve(target.namespace.path, target.path);
  if (!isNowhere(namespace) && namespace.id !== ROOT_NAMESPACE.id) await mounts.awaken(namespace);
  return { namespace, path, declared: router.route(namespace, path)?.path };
}

/** The largest body of a path that needs no token, whoever sends it. Undefined for other paths, and while sealed. */
export async function openBodyBytesMax(node: NodeStatus, target: Located): Promise<number | undefined> {
  const services = node.services();
  if (!services) return undefined;
  try {
    const { declared } = await routeOf(services, target);
    return declared?.unauthenticated ? (declared.bodyBytesMax ?? UNAUTHENTICATED_BODY_BYTES_MAX) : undefined;
  } catch (error) {
    throw classify(error);
  }
}

/** How long a standby asks for the newest state, in milliseconds. */
const ASKING_MS_MAX = 10_000;

/**
 * Resolves where a token may send a large body to a path: its policies must grant some write there. The request is
 * authorized later, with its parameters. A standby may not have heard yet of a token or policy that was just written,
 * so it catches up before it rejects.
 *
 * @throws RequestError what any write there with this token gets, so that programs log in again, or try another node
 */
export async function preauthorize(node: NodeStatus, sender: LargeBodySender): Promise<void> {
  const services = node.services();
  if (!services) throw new RequestError('sealed');
  try {
    await requireWriter(services, sender).catch(async (error: unknown) => {
      const secondary = node.replicationGate?.()?.performance;
      if (!(error instanceof RequestError) || (node.ha().role === 'active' && !secondary)) throw error;
      if (secondary && !(await secondary.catchUp()))
        throw new RequestError('unavailable', 'this performance secondary is behind the primary', { cause: error });
      await services.barrier.readBarrier(AbortSignal.timeout(ASKING_MS_MAX));
      await requireWriter(services, sender);
    });
  } catch (error) {
    const isInvalid = error instanceof RequestError && error.code === 'invalid-token';
    throw isInvalid && node.knowsTime?.() === false ? timeUnknown() : classify(error);
  }
}

async function requireWriter(services: CoreServices, sender: LargeBodySender): Promise<void> {
  const { authorizer } = services;
  const { namespace, path, declared } = await routeOf(services, sender);
  const request = { ...sender, namespace, path };
  await authorizer.requireOpen(request);
  const token = await authorizer.authenticate({ request });
  // It says that a response was wrapped, and nothing of its holder.
  if (token.wrapping) throw new RequestError('invalid-token');
  const principal = await authorizer.principalOf(token, request);
  // No policy is asked there, and `openBodyBytesMax` limits the body.
  if (declared?.unauthenticated) return;
  // A mount may trim the trailing slash.
  const writes = [path, path.replace(/\/$/, '')].flatMap((one) =>
    WRITES.map((operation) => ({ path: one, operation })),
  );
  if (!writes.some((write) => hasCapability(principal, { namespace, ...write })))
    throw new RequestError('permission-denied', DENIED);
}

async function isGood({ identity }: CoreServices, entry: TokenEntry, remoteAddress: string): Promise<boolean> {
  // It says that an answer was wrapped, and nothing of its holder.
  if (entry.wrapping) return false;
  if (!isAllowedFrom(remoteAddress, entry.boundCidrs)) return false;
  return entry.entityId === '' || !(await identity.isBarred(entry.entityId));
}
