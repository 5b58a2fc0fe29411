import type { Agent } from 'node:https';
import type { LookupFunction } from 'node:net';
import { outsideAgent } from '@coffer/http-client';
import { readTextFile } from '@coffer/kernel';
import { trustAnchors } from '@coffer/outbound';
import { BoundedHandler } from './bounded-handler.ts';
import type { HandlerLimits } from './bounded-handler.ts';
import { regionProvider } from './region.ts';

/** The size is far more than AWS says of users, keys and sessions. */
const LIMITS: HandlerLimits = { timeoutMs: 10_000, responseBytesMax: 1024 * 1024 };
/** As AWS's libraries have it. */
const KEPT = { keepAlive: true, maxSockets: 50 };

/**
 * The credentials of a client of AWS, and its place. What is empty or left out is what AWS's libraries find in the
 * server's environment.
 */
export interface ClientAccess extends Pick<HandlerLimits, 'checkPort'> {
  readonly region: string;
  readonly accessKey?: string;
  /** Secret. */
  readonly secretKey?: string;
  /** Secret. */
  readonly sessionToken?: string;
  /** URL of the service, in the place of AWS's own. */
  readonly endpoint?: string;
  /** Negative or left out: as often as AWS's libraries do by themselves. */
  readonly maxRetries?: number;
  /** Finds the addresses of hosts, where not all may be called. */
  readonly lookup?: LookupFunction;
}

/**
 * What each of AWS's clients is made with. The clients that fetch its credentials from STS inherit the handler, and
 * with it the proxy; the metadata services are always called directly.
 *
 * @throws Error where `AWS_CA_BUNDLE` cannot be read
 */
export function awsClientConfig(access: ClientAccess, limits: Partial<HandlerLimits> = {}) {
  const { region, accessKey = '', secretKey = '', sessionToken = '', endpoint = '', maxRetries = -1 } = access;
  const kept = { ...KEPT, lookup: access.lookup };
  const bundle = process.env['AWS_CA_BUNDLE'];
  // Clients may name the host, and the region within it.
  const agents = {
    httpAgent: outsideAgent('http:', kept),
    httpsAgent: outsideAgent('https:', { ...kept, ...trustAnchors(bundle && readTextFile(bundle)) }) as Agent,
  };
  return {
    region: region || regionProvider(endpoint),
    requestHandler: new BoundedHandler(agents, { ...LIMITS, checkPort: access.checkPort, ...limits }),
    ...(maxRetries < 0 ? {} : { maxAttempts: maxRetries + 1 }),
    ...(endpoint === '' ? {} : { endpoint }),
    ...(accessKey === ''
      ? {}
      : {
          credentials: {
            accessKeyId: accessKey,
            secretAccessKey: secretKey,
            ...(sessionToken === '' ? {} : { sessionToken }),
          },
        }),
  };
}
