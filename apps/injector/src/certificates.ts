import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import type { KubeConfig } from '@kubernetes/client-node';
import { readPemFile, systemRandom } from '@coffer/kernel';
import type { Clock, Log } from '@coffer/kernel';
import type { OwnCertificate } from '@coffer/server/own-certificate';
import { tellAuthority } from './authority-notice.ts';
import { watchCaBundle } from './watch-ca-bundle.ts';
import type { ServerPair } from './webhook.ts';

const LOOK_MS = 60_000;
/** A certificate of our own is good for a year. */
const RENEWED_BEFORE_MS = 30 * 86_400_000;

/** Where the certificate of the webhook comes from. */
export interface CertificateSource {
  readonly pair: ServerPair;
  /** Looks after it from time to time. @returns ends that */
  readonly keep: (renew: (pair: ServerPair) => void) => () => void;
}

/** Files that somebody else renews, a Secret of cert-manager say. @throws NodeJS.ErrnoException */
export function certificateFiles(certFile: string, keyFile: string, clock: Clock, log: Log): CertificateSource {
  const read = (): ServerPair => ({ cert: readPemFile(certFile), key: readPemFile(keyFile) });
  let pair = read();
  return {
    pair,
    keep: (renew) =>
      clock.every(LOOK_MS, () => {
        try {
          const next = read();
          if (next.cert === pair.cert) return;
          renew(next);
          pair = next;
          log.info('loaded a new webhook certificate', { certFile });
        } catch (error) {
          log.warn('failed to reload the webhook certificate; keeping the current one', { certFile, error });
        }
      }),
  };
}

/**
 * A certificate of our own, whose authority the API server is told. Another one takes its place before it ends.
 *
 * @param webhookName of the MutatingWebhookConfiguration
 * @throws Error where the API server does not take it
 */
export async function ownPair(
  config: KubeConfig,
  webhookName: string,
  hosts: readonly string[],
  clock: Clock,
  log: Log,
): Promise<CertificateSource> {
  const names = hosts.map((value) => ({ type: isIP(value) === 0 ? ('dns' as const) : ('ip' as const), value }));
  // Loaded where they are needed, and in this order: the second registers its services by the first.
  await import('reflect-metadata');
  const { ownCertificate } = await import('@coffer/server/own-certificate');
  const make = () => ownCertificate('Coffer injector CA', names, clock, systemRandom);
  /** @returns whether it was news */
  const tell = async ({ authority }: OwnCertificate): Promise<boolean> => {
    const isNews = await tellAuthority(config, webhookName, authority);
    if (isNews) log.info('updated the CA bundle of the webhook configuration', { webhookName });
    return isNews;
  };
  let current = await make();
  let next: OwnCertificate | undefined;
  await tell(current);
  const look = async (renew: (pair: ServerPair) => void): Promise<void> => {
    if (Date.parse(new X509Certificate(current.cert).validTo) - clock.nowMs() > RENEWED_BEFORE_MS) return;
    next ??= await make();
    // Each API server has heard of it by the next look.
    if (await tell(next)) return;
    renew(next);
    current = next;
    next = undefined;
    log.info('loaded a new webhook certificate', { webhookName });
  };
  return {
    pair: current,
    keep: (renew) => {
      const stopped = new AbortController();
      const watch = {
        config,
        webhookName,
        clock,
        log,
        authority: () => current.authority,
        repair: () => tell(current),
      };
      void watchCaBundle(watch, stopped.signal);
      const cancel = clock.every(LOOK_MS, () => {
        look(renew).catch((error: unknown) =>
          log.warn('failed to update the CA bundle of the webhook configuration', { webhookName, error }),
        );
      });
      return () => {
        stopped.abort();
        cancel();
      };
    },
  };
}
