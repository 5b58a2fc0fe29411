import { ApiClient, ApiError } from '@coffer/api-client';
import { Backoff, jsonObjectIn } from '@coffer/kernel';
import { isExpected } from '../expected-failure.ts';
import { pause } from '../pause.ts';
import type { AgentWorld } from '../world.ts';

const SUBSCRIPTION = { method: 'GET', path: 'sys/events/subscribe/kv*' } as const;
const RETRY_MS_MIN = 1000;
const RETRY_MS_MAX = 60_000;
/** Where a secret of version 2 is read. Events name the path that was written, such as `destroy/app`. */
const READ_PARTS = ['data', 'metadata', 'subkeys'];

/** What the feed tells of. */
export interface FeedEvents {
  /** What is read at these paths has changed. Undefined: anything may have. */
  readonly changed: (paths: readonly string[] | undefined) => void;
  /** The server took the subscription away from the token. */
  readonly refused: (token: string) => void;
}

/**
 * Listens to the events of KV engines until it is aborted, or the server refuses.
 *
 * @param namespaces patterns of those below the own one whose events are wanted, too
 */
export async function followChanges(
  token: string,
  { settings, log, clock, random }: AgentWorld,
  events: FeedEvents,
  signal: AbortSignal,
  namespaces: readonly string[] = [],
): Promise<void> {
  const client = new ApiClient({ ...settings, token });
  const backoff = new Backoff(RETRY_MS_MIN, RETRY_MS_MAX, random);
  let wasOpen = false;
  const onOpen = (): void => {
    wasOpen = true;
    backoff.reset();
    log.info('subscribed to KV events');
    events.changed(undefined);
  };
  const onMessage = (message: Buffer): void => events.changed(pathsOf(message));
  while (!signal.aborted) {
    try {
      await client.receive({ ...SUBSCRIPTION, query: { json: 'true', namespaces } }, { onOpen, onMessage, signal });
    } catch (error) {
      if (!isExpected(error)) throw error;
      if (error instanceof ApiError && error.status < 500 && error.status !== 429) {
        log.info('cannot subscribe to KV events; polling for changes instead', {
          path: SUBSCRIPTION.path,
          status: error.status,
        });
        if (wasOpen) events.refused(token);
        return;
      }
      log.debug('the event subscription was interrupted', { error });
    }
    await pause(clock, backoff.next(), signal);
  }
}

interface KvEvent {
  readonly data?: {
    readonly event?: { readonly metadata?: { readonly path?: unknown } };
    readonly event_type?: unknown;
    readonly plugin_info?: { readonly mount_path?: unknown };
  };
}

/** Undefined for `events/missed`, and for all that is not understood. */
function pathsOf(message: Buffer): readonly string[] | undefined {
  const { data }: KvEvent = jsonObjectIn(message.toString('utf8')) ?? {};
  const [type, path, mount] = [data?.event_type, data?.event?.metadata?.path, data?.plugin_info?.mount_path];
  if (typeof type !== 'string' || typeof path !== 'string' || typeof mount !== 'string') return undefined;
  if (type.startsWith('kv-v1/')) return [path];
  if (!type.startsWith('kv-v2/')) return undefined;
  const key = path.slice(mount.length).replace(/^[^/]*/, '');
  return READ_PARTS.map((part) => mount + part + key);
}
