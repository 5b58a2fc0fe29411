import { Inject, Injectable } from '@nestjs/common';
import type { OnApplicationShutdown, OnModuleInit } from '@nestjs/common';
import { RequestsInFlight } from '@coffer/core-pipeline';
import { GatewayLimits, Listener, RequestHandler, answerRefusal } from '@coffer/gateway';
import type { HandlerDeps, Serve } from '@coffer/gateway';
import type { Clock, Log } from '@coffer/kernel';
import { Metrics } from '@coffer/metrics';
import { ONLY_RECOVERY, RecoveryNode, RecoveryPipeline, inTime } from '@coffer/node';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { connectionsMax } from '../listeners/connection-room.ts';
import type { LogFile } from '../logging/log-file.ts';
import { LOG, LOG_FILE } from '../logging/logging.module.ts';
import { reloadEach } from '../process/reload.ts';
import { RUNTIME } from '../settings/runtime.ts';
import type { ServerRuntime } from '../settings/runtime.ts';
import { SETTINGS } from '../settings/settings.ts';
import type { ServerSettings } from '../settings/settings.ts';
import { STORE } from '../storage/store.ts';
import type { Store } from '../storage/store.ts';

/** How long requests under way may take at the end, and then the storage, in milliseconds. */
const END_MS_MAX = 4000;

const noPages: Serve = (_message, response) =>
  answerRefusal(response, { status: 404, reason: 'Not Found', text: ONLY_RECOVERY });

/** A node in recovery mode, and its ports. */
@Injectable()
export class RecoveryServer implements OnModuleInit, OnApplicationShutdown {
  readonly #node: RecoveryNode;
  readonly #listeners: readonly Listener[];
  readonly #log: Log;
  readonly #clock: Clock;
  readonly #logFile: LogFile | undefined;

  constructor(
    @Inject(SETTINGS) { seals, wrapsNothing = false, listeners }: ServerSettings,
    @Inject(RUNTIME) { clock, random }: ServerRuntime,
    @Inject(LOG) log: Log,
    @Inject(LOG_FILE) logFile: LogFile | undefined,
    @Inject(STORE) store: Store,
    @Inject(Metrics) meter: Metrics,
    @Inject(RequestsInFlight) inFlight: RequestsInFlight,
  ) {
    const means = { clock, random };
    this.#clock = clock;
    this.#log = log;
    this.#logFile = logFile;
    this.#node = new RecoveryNode({ ...store, ...means, seals, wrapsNothing, log, meter });
    const limits = new GatewayLimits(connectionsMax());
    const deps: HandlerDeps = {
      ...means,
      pipeline: new RecoveryPipeline(this.#node, { inFlight, clock, log: log.named('core') }),
      namespaces: { resolve: (_header, path) => ({ namespace: ROOT_NAMESPACE, path }) },
      bodies: limits.bodies,
      log: log.named('http'),
    };
    this.#listeners = listeners.map(
      ({ listener, handler }) => new Listener(new RequestHandler(deps, handler), noPages, listener, limits),
    );
  }

  /** @throws NodeJS.ErrnoException for an address in use, … */
  async onModuleInit(): Promise<void> {
    for (const listener of this.#listeners) await listener.open();
    this.#log.warn(
      'recovery mode: only sys/raw is served, and requests are not audited; ' +
        'begin with "operator generate-root -recovery-token -init"',
    );
    this.#node.logDisk();
  }

  /** SIGHUP. Never throws. */
  reload(): Promise<void> {
    const certificates = this.#listeners.map((listener) => ({ what: 'certificates', run: () => listener.reloadTls() }));
    return reloadEach([...certificates, { what: 'log file', run: () => this.#logFile?.reopen() }], this.#log);
  }

  async onApplicationShutdown(): Promise<void> {
    await Promise.all(this.#listeners.map((listener) => listener.close(END_MS_MAX)));
    try {
      await inTime(this.#node.close(), END_MS_MAX, this.#clock);
    } catch (error) {
      this.#log.warn('storage was not closed before shutdown', { error });
    }
  }
}
