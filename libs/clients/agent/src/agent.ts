import { AutoAuth } from './auth/auto-auth.ts';
import type { AgentToken } from './auth/auto-auth.ts';
import type { AgentConfig, Subsystem } from './config/agent-config.ts';
import { changedFixedStanzas } from './config/fixed-stanzas.ts';
import { SupervisedChild } from './exec/supervised-child.ts';
import { BodyRoom } from './proxy/body-room.ts';
import { CacheFile, CacheFileError } from './proxy/cache-file.ts';
import type { Kept } from './proxy/cache-file.ts';
import { LeaseCache } from './proxy/lease-cache.ts';
import { ProxyListener } from './proxy/proxy-listener.ts';
import { requestHandler } from './proxy/request-handler.ts';
import { StaticCache } from './proxy/static-cache.ts';
import { followChanges } from './secrets/change-feed.ts';
import { Sink } from './sinks/sink.ts';
import { AgentTemplate } from './templates/agent-template.ts';
import { TemplateFile } from './templates/template-file.ts';
import type { CommandWatch } from './templates/template-file.ts';
import { TemplateRunner } from './templates/template-runner.ts';
import type { Rendered } from './templates/template-runner.ts';
import type { WorkloadApi } from './workload/workload-api.ts';
import type { AgentWorld } from './world.ts';

/** How long requests under way may take once the agent is told to end, in milliseconds. */
const GRACE_MS = 5000;

/** The world of one part, with the connections that the configuration allows it. */
const worldOf = (part: Subsystem, config: AgentConfig, world: AgentWorld): AgentWorld => ({
  ...world,
  settings: {
    ...world.settings,
    disableKeepAlive: config.withoutKeepAlive.includes(part),
    connectionsMax: part === 'templating' ? config.templateSettings.connectionsMax : undefined,
  },
});

/** `coffer agent` and `coffer proxy`, from the start to the end. */
export class Agent {
  readonly #config: AgentConfig;
  readonly #world: AgentWorld;
  readonly #end = new AbortController();
  readonly #code = Promise.withResolvers<number>();
  readonly #auth: AutoAuth | undefined;
  readonly #sinks: readonly Sink[];
  readonly #runner: TemplateRunner;
  readonly #child: SupervisedChild | undefined;
  readonly #listeners: readonly ProxyListener[];
  #workloads: WorkloadApi | undefined;
  readonly #cache: LeaseCache | undefined;
  readonly #staticCache: StaticCache | undefined;
  readonly #cacheFile: CacheFile | undefined;
  #token = '';
  #tokenStop = new AbortController();
  #isTokenWritten = false;
  #hasCommandFailed = false;
  #areTemplatesDone: boolean;

  /** @throws TemplateError for a mistake in a template, SinkError, NodeJS.ErrnoException for a certificate */
  constructor(config: AgentConfig, given: AgentWorld) {
    this.#config = config;
    const { method, exec, templateSettings } = config;
    // Templates and sinks ask in the namespace of the login, unless another one is set.
    const world = {
      ...given,
      settings: { ...given.settings, namespace: given.settings.namespace || method?.namespace },
    };
    this.#world = world;
    const authWorld = worldOf('auto-auth', config, world);
    this.#auth = method && new AutoAuth(method, authWorld, (token) => this.#useToken(token));
    this.#sinks = config.sinks.map((sink) => new Sink(sink, authWorld));
    this.#child = exec && new SupervisedChild(exec, world, (code) => this.stop(code));
    this.#runner = new TemplateRunner(templateSettings, worldOf('templating', config, world), {
      refused: (token) => this.#auth?.doubt(token),
      allDone: () => this.#templatesDone(),
      gaveUp: (error) => {
        world.log.error('a template cannot be rendered, and exit_on_retry_failure is set', { error });
        this.stop(1);
      },
    });
    this.#runner.use(this.#targets(config));
    this.#areTemplatesDone = config.templates.length + config.envTemplates.length === 0;
    this.#cacheFile = config.persist && new CacheFile(config.persist, world);
    this.#cache =
      config.caches && !config.skipsLeases
        ? new LeaseCache(templateSettings, worldOf('caching', config, given), () => this.#keepCache())
        : undefined;
    this.#staticCache =
      config.staticCache &&
      new StaticCache(config.staticCache, { ...worldOf('caching', config, world), log: world.log.named('cache') });
    const bodies = new BodyRoom();
    this.#listeners = config.listeners.map(
      (listener) =>
        new ProxyListener(
          listener,
          requestHandler(listener, {
            config,
            world: { ...worldOf('proxying', config, given), log: given.log.named('proxy') },
            cache: this.#cache,
            staticCache: this.#staticCache,
            namespace: config.prependsNamespace ? world.settings.namespace : undefined,
            bodies,
            ownToken: () => this.#token,
            refused: (token) => this.#auth?.doubt(token),
            quit: () => this.interrupt(),
          }),
        ),
    );
  }

  /**
   * Runs until it is told to end, or is done.
   *
   * @returns the exit code
   * @throws NodeJS.ErrnoException for an address in use, …
   */
  async run(onListening?: () => void): Promise<number> {
    const kept = await this.#earlierCache();
    this.#cache?.restore(kept?.answers ?? []);
    for (const listener of this.#listeners) await listener.open();
    await this.#serveWorkloads();
    onListening?.();
    void this.#staticCache?.run(this.#end.signal);
    this.#auth?.run(this.#end.signal, kept?.token).catch((error: unknown) => {
      this.#world.log.error('the login failed, and exit_on_err is set', { error });
      this.stop(1);
    });
    const code = await this.#code.promise;
    await this.#close();
    return code;
  }

  /** Ends all. A second call changes nothing. */
  stop(code: number): void {
    this.#code.resolve(code);
  }

  /** Ends on request. That is a failure for an agent that runs once, as it would have exited if it were done. */
  interrupt(): void {
    this.stop(this.#runsOnce ? 1 : 0);
  }

  get #runsOnce(): boolean {
    return this.#config.exitAfterAuth && !this.#child;
  }

  /**
   * Reads templates, certificates and stored secrets anew.
   *
   * @throws TemplateError, NodeJS.ErrnoException: then those of before stay
   */
  reload(config: AgentConfig): void {
    const targets = this.#targets(config);
    for (const listener of this.#listeners) listener.reload();
    this.#runner.use(targets);
    if (this.#token !== '') this.#runner.useToken(this.#token);
    this.#runner.refresh();
    const stanzas = changedFixedStanzas(this.#config, config).join(', ');
    if (stanzas !== '') this.#world.log.warn('configuration changes require a restart', { stanzas });
  }

  async #serveWorkloads(): Promise<void> {
    const { workloadApi } = this.#config;
    if (!workloadApi) return;
    // Few agents need it, and what it is made of is large.
    const { WorkloadApi } = await import('./workload/workload-api.ts');
    this.#workloads = new WorkloadApi(workloadApi, this.#world, (token) => this.#auth?.doubt(token));
    await this.#workloads.open();
  }

  /** What an earlier agent in the same pod left. @throws CacheFileError where `exit_on_err` is set */
  async #earlierCache(): Promise<Kept | undefined> {
    try {
      return await this.#cacheFile?.take();
    } catch (error) {
      if (!(error instanceof CacheFileError) || this.#config.persist?.exitsOnError) throw error;
      this.#world.log.warn('failed to restore the persistent cache', { error });
      return undefined;
    }
  }

  readonly #kept = (): Kept => ({ token: this.#token, answers: this.#cache?.all() ?? [] });

  #keepCache(): void {
    if (!this.#end.signal.aborted) this.#cacheFile?.keep(this.#kept);
  }

  #targets({ templates, envTemplates, templateSettings }: AgentConfig): readonly Rendered[] {
    const commands: CommandWatch = {
      runsOnce: this.#runsOnce,
      onFailure: () => void (this.#hasCommandFailed = true),
      onSuccess: async (key) => {
        for (const file of files) if (file.command?.key === key) await file.confirmCommand();
      },
    };
    const files = templates.map((template) => new TemplateFile(template, templateSettings, this.#world, commands));
    const restart = (): Promise<void> => {
      // The program starts when all variables are there, and anew when one changes.
      if (this.#areTemplatesDone) this.#child?.startSoon();
      return Promise.resolve();
    };
    const variables = envTemplates.map((variable): Rendered => {
      const place = { destination: variable.name, renewalThreshold: templateSettings.renewalThreshold };
      return {
        name: variable.name,
        template: new AgentTemplate(variable, place, this.#world),
        waitSeconds: 0,
        waitSecondsMax: 0,
        command: { key: 'exec', run: restart },
        take: (text) => Promise.resolve(this.#child?.set(variable.name, text) ?? false),
      };
    });
    return [...files, ...variables];
  }

  #useToken(token: AgentToken): void {
    this.#tokenStop.abort();
    this.#tokenStop = new AbortController();
    const signal = AbortSignal.any([this.#tokenStop.signal, this.#end.signal]);
    if (!token.isWrapped) {
      this.#staticCache?.evict('token', this.#token);
      this.#token = token.text;
      this.#keepCache();
      this.#runner.useToken(token.text);
      this.#workloads?.useToken(token.text);
      this.#followChanges(token.text, signal);
      void this.#staticCache?.follow(token.text, () => this.#auth?.doubt(token.text), signal);
    }
    // A sink that cannot be written keeps no other from its token, and the agent from nothing.
    void Promise.all(this.#sinks.map((sink) => sink.write(token, signal))).then(() => {
      if (signal.aborted) return;
      this.#isTokenWritten = true;
      this.#endIfDone();
    });
  }

  #followChanges(token: string, signal: AbortSignal): void {
    const { templates, envTemplates, exitAfterAuth } = this.#config;
    if (exitAfterAuth || templates.length + envTemplates.length === 0) return;
    const changed = (paths: readonly string[] | undefined): void => this.#runner.refresh(paths);
    void followChanges(token, this.#world, { changed, refused: () => this.#auth?.doubt(token) }, signal);
  }

  #templatesDone(): void {
    const isFirst = !this.#areTemplatesDone;
    this.#areTemplatesDone = true;
    if (isFirst && this.#child) void this.#child.start();
    this.#endIfDone();
  }

  #endIfDone(): void {
    if (!this.#runsOnce || !this.#isTokenWritten || !this.#areTemplatesDone) return;
    if (this.#hasCommandFailed) this.#world.log.error('exiting with 1 because a template command failed');
    else this.#world.log.info('all sinks and templates are written; exiting because exit_after_auth is set');
    this.stop(this.#hasCommandFailed ? 1 : 0);
  }

  async #close(): Promise<void> {
    this.#end.abort();
    this.#runner.stop();
    await this.#cacheFile?.close(this.#kept);
    this.#cache?.stop();
    const grace = Promise.withResolvers<undefined>();
    const cancel = this.#world.clock.after(GRACE_MS, () => {
      grace.resolve(undefined);
      for (const listener of this.#listeners) listener.cut();
      this.#workloads?.cut();
    });
    await Promise.all([
      Promise.race([this.#runner.drain(), grace.promise]),
      this.#child?.stop(),
      this.#workloads?.close(),
      ...this.#listeners.map((listener) => listener.close()),
    ]);
    cancel();
  }
}
