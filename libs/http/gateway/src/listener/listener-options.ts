import type { ServerOptions } from 'node:https';
import type { Place } from './listen.ts';
import type { ProxyProtocolRules } from './proxy-front.ts';
import type { ResponseHeaders } from '../response/response-headers.ts';

/** Where and how a listener listens. */
export interface ListenerOptions extends Place {
  /** Undefined: plain HTTP. */
  readonly tls?: ServerOptions;
  /** Reads the certificates again, for SIGHUP. */
  readonly reloadTls?: () => ServerOptions;
  /** Milliseconds for the head of a request to arrive, and for a TLS handshake. */
  readonly headerTimeoutMs: number;
  /** Milliseconds from a request's head to the end of its answer; 0 for as long as it takes. */
  readonly writeTimeoutMs: number;
  /** Milliseconds that a connection may rest between two requests. */
  readonly idleTimeoutMs: number;
  /** Added to what the fallback answers; the handler adds its own. */
  readonly responseHeaders?: ResponseHeaders;
  /** Undefined: connections are taken as they come. */
  readonly proxyProtocol?: ProxyProtocolRules;
}
