import { Inject, Injectable } from '@nestjs/common';
import type { OnApplicationBootstrap, OnModuleDestroy } from '@nestjs/common';
import { BarrierError } from '@coffer/barrier';
import { ConfigError } from '@coffer/config';
import type { SeedRequest } from '@coffer/config';
import { Pipeline } from '@coffer/core-pipeline';
import type { Rendered } from '@coffer/core-pipeline';
import { Secret, sleep } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import { CofferNode, readSeedProgress, withTemporaryRoot, writeSeedProgress } from '@coffer/node';
import { NEVER_ABORTED, ROOT_NAMESPACE } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import { LOG } from '../logging/logging.module.ts';
import { Unsealings } from '../node/unsealings.ts';
import { RUNTIME } from '../settings/runtime.ts';
import type { ServerRuntime } from '../settings/runtime.ts';
import { SETTINGS } from '../settings/settings.ts';
import type { ServerSettings } from '../settings/settings.ts';
import { STORE } from '../storage/store.ts';
import type { Store } from '../storage/store.ts';
import { SeedValues, checkSeeds } from './seed-values.ts';
import type { MadeRequest } from './seed-values.ts';

/** How often is looked whether this node leads a cluster that has work left, or is to begin one, in milliseconds. */
const LOOK_MS = 500;
/** Until key services that were away are asked again, in milliseconds. */
const AWAY_MS = 3000;
const REQUEST_MS_MAX = 90_000;

/**
 * Makes the requests of `initialize` blocks, once in the life of a cluster: on the active node, right after it was
 * initialised and unsealed. It keeps the names of those that were made, so that a mistake is mended and the rest goes
 * on at the next start.
 */
@Injectable()
export class Seeder implements OnApplicationBootstrap, OnModuleDestroy {
  readonly #seeds: readonly SeedRequest[];
  readonly #raft: Store['raft'];
  readonly #node: CofferNode;
  readonly #pipeline: Pipeline;
  readonly #unsealings: Unsealings;
  readonly #log: Log;
  readonly #runtime: ServerRuntime;
  #stop: (() => void) | undefined;
  #isAtWork = false;
  #isEnding = false;

  constructor(
    @Inject(SETTINGS) { seeds = [] }: ServerSettings,
    @Inject(STORE) { raft }: Store,
    @Inject(RUNTIME) runtime: ServerRuntime,
    @Inject(LOG) log: Log,
    @Inject(CofferNode) node: CofferNode,
    @Inject(Pipeline) pipeline: Pipeline,
    @Inject(Unsealings) unsealings: Unsealings,
  ) {
    this.#unsealings = unsealings;
    this.#seeds = seeds;
    this.#raft = raft;
    this.#node = node;
    this.#pipeline = pipeline;
    this.#runtime = runtime;
    this.#log = log.named('initialize');
  }

  onApplicationBootstrap(): void {
    if (this.#seeds.length === 0) return;
    this.#unsealings.listen(() => this.#poll());
    void this.#foundInTheEnd();
  }

  #poll(): void {
    this.#stop?.();
    this.#stop = this.#runtime.clock.every(LOOK_MS, () => void this.look());
  }

  /** A key service may start later than this node. Nothing is written before all have answered. Never rejects. */
  async #foundInTheEnd(): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#found();
      } catch (error) {
        if (!(error instanceof BarrierError && error.code === 'guard-away'))
          return this.#log.error('self-initialization failed', { error });
        if (attempt === 1) this.#log.warn('self-initialization is waiting for all auto-unseal providers', { error });
      }
      await sleep(this.#runtime.clock, AWAY_MS);
    }
  }

  /**
   * Begins a cluster whose key services unseal it, without anybody. It has no root token and no recovery keys: its
   * requests make the first logins, and an administrator makes the keys.
   */
  async #found(): Promise<void> {
    for (;;) {
      const { initialized, recoverySeal } = await this.#node.sealStatus();
      if (initialized || !recoverySeal || this.#isEnding) return;
      // Another one may, and this one joins it.
      if (!this.#raft || (await this.#raft.isFirst())) break;
      await sleep(this.#runtime.clock, LOOK_MS);
    }
    checkSeeds(this.#seeds, process.env);
    this.#node.isSelfInitializing = true;
    // Initialization unseals the node, seals it and unseals it again: the requests must not begin in between.
    this.#isAtWork = true;
    const { rootToken } = await this.#node
      .initialize({ secretShares: 1, secretThreshold: 1, withoutRecoveryKey: true })
      .finally(() => (this.#isAtWork = false));
    await this.#node.asRoot(({ tokens }) => tokens.revokeTree(tokens.saltedIdOf(new Secret(rootToken))));
    this.#log.info('the cluster is initialized');
  }

  /** For a development server: the requests wait for its setup, and `sys/health` returns 503 until both are done. */
  async seedAfter<T>(setup: () => Promise<T>): Promise<T> {
    this.#node.isSelfInitializing = true;
    this.#isAtWork = true;
    const result = await setup();
    this.#isAtWork = false;
    if (this.#seeds.length === 0) this.#finish();
    else this.#poll();
    await this.look();
    return result;
  }

  onModuleDestroy(): void {
    this.#isEnding = true;
    this.#stop?.();
  }

  /** Makes the requests that are left, if it is this node's turn. Never rejects: the log says what is wrong. */
  async look(): Promise<void> {
    if (this.#isAtWork || this.#node.ha().role !== 'active' || !this.#node.services()) return;
    this.#isAtWork = true;
    try {
      const done = await this.#node.asRoot(readSeedProgress);
      if (done) await this.seed(done);
      this.#finish();
    } catch (error) {
      if (error instanceof ConfigError) {
        this.#log.error('an initialize request failed: correct it, and restart the server', { error });
        this.#finish();
      } else this.#log.warn('self-initialization was interrupted; resuming', { error });
    }
    this.#isAtWork = false;
  }

  #finish(): void {
    this.#stop?.();
    this.#node.isSelfInitializing = false;
  }

  /**
   * @param done names of requests that were made before
   * @throws ConfigError that says which request failed; StorageError
   */
  async seed(done: readonly string[]): Promise<void> {
    const made = new Map<string, MadeRequest>();
    const values = new SeedValues(process.env, made);
    const names = [...done];
    const note = (made: readonly string[] | undefined): Promise<void> =>
      this.#node.asRoot((services) => writeSeedProgress(services, made));
    const work = async (token: Secret<string>): Promise<void> => {
      for (const seed of this.#seeds) {
        if (names.includes(seed.name)) continue;
        made.set(seed.name, await this.#make(seed, values, token));
        names.push(seed.name);
        await note(names);
      }
    };
    await this.#node.asRoot((services) => withTemporaryRoot(services, 'initialize', work));
    await note(undefined);
    this.#log.info('self-initialization complete', { requests: this.#seeds.length });
  }

  async #make(seed: SeedRequest, values: SeedValues, root: Secret<string>): Promise<MadeRequest> {
    const path = String(values.valueOf(seed.path)).replace(/^\/+/, '');
    const token = seed.token === undefined ? root : new Secret(String(values.valueOf(seed.token)));
    const data = values.object(seed.data);
    const answer = await this.#pipeline.handle(requestOf(this.#runtime, seed, path, token, data));
    const response = await bodyOf(answer);
    if (answer.status >= 400) {
      const { errors = [] } = response as { readonly errors?: readonly string[] };
      const { file, position } = seed.place;
      const text = `request "${seed.name}": ${String(answer.status)} ${values.withoutSecrets(errors.join('; '))}`;
      const error = new ConfigError(file, position, text);
      if (!seed.mayFail) throw error;
      this.#log.warn('an initialize request failed; continuing because allow_failure is set', { error });
    } else this.#log.info('completed an initialize request', { name: seed.name });
    return { request: { path, operation: seed.operation, data }, response };
  }
}

function requestOf(
  { clock, random }: ServerRuntime,
  { operation }: SeedRequest,
  path: string,
  token: Secret<string>,
  data: Readonly<Record<string, unknown>>,
): Request {
  return {
    id: random.uuid(),
    // The pipeline tells the two apart by what is there.
    operation: operation === 'create' ? 'update' : operation,
    namespace: ROOT_NAMESPACE,
    path,
    data,
    token,
    headers: {},
    connection: { remoteAddress: '127.0.0.1', remotePort: 0 },
    deadlineMs: clock.monotonicMs() + REQUEST_MS_MAX,
    signal: NEVER_ABORTED,
    noForwarding: false,
    allowStale: false,
  };
}

async function bodyOf({ body }: Rendered): Promise<unknown> {
  if (body === undefined) return {};
  if (typeof body === 'string') return body === '' ? {} : (JSON.parse(body) as unknown);
  const pieces: Uint8Array[] = [];
  for await (const piece of Symbol.asyncIterator in body ? body : [body]) pieces.push(piece);
  return Buffer.concat(pieces).toString();
}
