import { Watch } from '@kubernetes/client-node';
import type { KubeConfig, V1MutatingWebhookConfiguration } from '@kubernetes/client-node';
import { LogGate, sleep } from '@coffer/kernel';
import type { Clock, Log } from '@coffer/kernel';
import { lacksAuthority } from './authority-notice.ts';

const CONFIGURATIONS = '/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations';
/** Between two watches, so that a fight with another controller cannot spin. */
const WATCH_PAUSE_MS = 100;
/** Between two polls, and after a failed repair. */
const RETRY_PAUSE_MS = 500;
/** The client library fails a watch that is silent for 30 s. */
const WATCH_SECONDS = 25;
/** How long it polls before it tries a failed watch again. */
const POLL_MS = 60_000;

export interface CaBundleWatch {
  readonly config: KubeConfig;
  readonly webhookName: string;
  /** The CA that the bundle must contain, in PEM. */
  readonly authority: () => string;
  /** Reads the configuration, and adds the CA if it is missing. */
  readonly repair: () => Promise<unknown>;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Restores the injector's CA whenever the webhook configuration loses it, until the signal aborts. It polls while it
 * cannot watch: a role may allow only `get` and `patch`. Never rejects.
 */
export async function watchCaBundle(watch: CaBundleWatch, signal: AbortSignal): Promise<void> {
  const { webhookName, repair, clock, log } = watch;
  const gate = new LogGate(clock);
  let pollUntilMs: number | undefined;
  while (!signal.aborted) {
    if (pollUntilMs === undefined || clock.monotonicMs() >= pollUntilMs) {
      try {
        await untilMissing(watch, signal);
        pollUntilMs = undefined;
      } catch (error) {
        const text = 'cannot watch the webhook configuration, so polling it: check that the role allows "watch"';
        log[pollUntilMs === undefined ? 'warn' : 'debug'](text, { webhookName, error });
        pollUntilMs = clock.monotonicMs() + POLL_MS;
      }
    }
    if (signal.aborted) return;
    let pauseMs = pollUntilMs === undefined ? WATCH_PAUSE_MS : RETRY_PAUSE_MS;
    await repair().catch((error: unknown) => {
      pauseMs = RETRY_PAUSE_MS;
      if (gate.opens(webhookName))
        log.warn('failed to update the CA bundle of the webhook configuration', { webhookName, error });
    });
    await sleep(clock, pauseMs);
  }
}

/** Also resolves when the watch ends. Each watch starts with the current object, so no change falls between two. */
async function untilMissing({ config, webhookName, authority }: CaBundleWatch, signal: AbortSignal): Promise<void> {
  const { promise: ended, resolve: end } = Promise.withResolvers<unknown>();
  const stop = (): void => end(undefined);
  const onEvent = (type: string, object: V1MutatingWebhookConfiguration): void => {
    if (type !== 'DELETED' && lacksAuthority(object, authority())) stop();
  };
  // A role that names the object allows a watch only with this selector.
  const query = { fieldSelector: `metadata.name=${webhookName}`, timeoutSeconds: WATCH_SECONDS };
  const request = await new Watch(config).watch(CONFIGURATIONS, query, onEvent, end);
  if (signal.aborted) stop();
  signal.addEventListener('abort', stop);
  const error = await ended;
  signal.removeEventListener('abort', stop);
  request.abort();
  if (error) throw error;
}
