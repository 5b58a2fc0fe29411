import { namespacePathOf, nowhere } from '@coffer/core-router';
import type { Located, Namespaces } from '@coffer/core-api';
import { Secret } from '@coffer/kernel';
import { NEVER_ABORTED, RequestError } from '@coffer/sdk';
import type { Connection, Operation, Request } from '@coffer/sdk';
import { clientAddress } from '../request/client-address.ts';
import type { Exchange } from '../exchange.ts';
import { operationOf } from '../request/operation-of.ts';
import type { HandlerDeps, HandlerOptions } from '../request-handler.ts';
import { headerText, tokenOf, withoutToken } from '../request/request-headers.ts';
import { parseTarget } from '../request/request-path.ts';

/**
 * Describes a request that the gateway has rejected, for the audit log. Any part may be what is malformed, and is then
 * shown as it was sent. Body and query are left out.
 */
export async function rejectedRequest(
  exchange: Exchange,
  { namespaces, random, clock }: Pick<HandlerDeps, 'namespaces' | 'random' | 'clock'>,
  options: HandlerOptions,
): Promise<Request> {
  const { headers, method, target } = exchange;
  const token = tokenOf(headers);
  return {
    id: random.uuid(),
    operation: orElse<Operation>(
      () => operationOf(method, parseTarget(target)),
      orElse(() => operationOf(method, { path: '', query: undefined }), 'read'),
    ),
    ...(await locate(exchange, namespaces, options)),
    data: {},
    token: token === undefined ? undefined : new Secret(token),
    headers: withoutToken(headers),
    connection: connectionOf(exchange, options),
    deadlineMs: clock.monotonicMs() + options.requestDurationMsMax,
    signal: NEVER_ABORTED,
    noForwarding: true,
    allowStale: true,
  };
}

async function locate(
  { headers, target }: Exchange,
  namespaces: Namespaces,
  { chrootNamespace = '' }: HandlerOptions,
): Promise<Located> {
  const [sent = ''] = target.split('?', 1);
  const asSent = sent.replace(/^\/+(?:v1\/)?/, '');
  const path = (sent.startsWith('/v1/') && orElse(() => parseTarget(sent).path, '')) || asSent;
  const named = chrootNamespace + namespacePathOf(headerText(headers['x-vault-namespace']) ?? '');
  try {
    return await namespaces.resolve(named, path);
  } catch (error) {
    if (error instanceof RequestError) return { namespace: nowhere(named), path };
    throw error;
  }
}

function connectionOf({ socket, headers }: Exchange, { forwardedFor }: HandlerOptions): Connection {
  const peer = socket.remoteAddress ?? '';
  const client = clientAddress(peer, headers['x-forwarded-for'], forwardedFor);
  return { remoteAddress: 'refuse' in client ? peer : client.address, remotePort: socket.remotePort ?? 0 };
}

function orElse<T>(parse: () => T, fallback: T): T {
  try {
    return parse();
  } catch (error) {
    if (error instanceof RequestError) return fallback;
    throw error;
  }
}
