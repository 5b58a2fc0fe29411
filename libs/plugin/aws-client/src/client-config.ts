import type { LookupFunction } from 'node:net';
import { outsideAgent } from '@coffer/http-client';
import { BoundedHandler } from './bounded-handler.ts';

/** In milliseconds, for one request to AWS. */
const TIMEOUT_MS = 10_000;
/** As AWS's libraries have it. */
const KEPT = { keepAlive: true, maxSockets: 50 };

/**
 * The credentials of a client of AWS, and its place. What is empty or left out is what AWS's libraries find in the
 * server's environment.
 */
export interface ClientAccess {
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

/** What each of AWS's clients is made with. */
export function awsClientConfig(access: ClientAccess) {
  const { region, accessKey = '', secretKey = '', sessionToken = '', endpoint = '', maxRetries = -1 } = access;
  const kept = { ...KEPT, ...(access.lookup ? { lookup: access.lookup } : {}) };
  return {
    region,
    requestHandler: new BoundedHandler({
      connectionTimeout: TIMEOUT_MS,
      requestTimeout: TIMEOUT_MS,
      throwOnRequestTimeout: true,
      // Clients may name the host, and the region within it.
      httpAgent: outsideAgent('http:', kept),
      httpsAgent: outsideAgent('https:', kept),
    }),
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
