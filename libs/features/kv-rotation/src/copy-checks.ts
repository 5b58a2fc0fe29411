/* Before a former value is revoked, Coffer looks for copies of it that it still serves. */
import { sleep } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { JsonObject, Request } from '@coffer/sdk';
import type { CopyQuery, FoundCopies } from './copy-finder.ts';
import type { RotationDeps } from './deps.ts';
import { RotatedSecret } from './rotated-secret.ts';
import type { RotationStore } from './rotation-store.ts';
import { isInOverlap, valuesOf, withValues } from './rotation.ts';
import type { FormerValue, Rotation } from './rotation.ts';
import { systemMount } from './work.ts';

/** Tasks wait for a search only at its start. Later they come again, so that no time limit ends a long one. */
const WAIT_MS = 1000;
const RETRY_MS_MAX = 60_000;
/** How long the result of a search is used. It exceeds `RETRY_MS_MAX`. */
const RESULT_MS = 120_000;
/** The pause after a search, as a multiple of its duration. Values that fall due meanwhile share the next one. */
const PAUSE_FACTOR = 4;
const PAUSE_MS_MAX = 10 * 60_000;
/** Pauses add up to this before one is made, so that nobody waits in a small cluster. */
const PAUSE_MS_MIN = 5000;
/** Of a request's time. The rest is for the revocations. */
const REQUEST_SHARE = 0.7;
const NO_COPIES: FoundCopies = { copies: [], gap: undefined };
const VALUE_GONE: FoundCopies = { copies: [], gap: 'no version of the secret has the former value any more' };
const FAILED: FoundCopies = { copies: [], gap: 'it failed, see the server log' };
const STILL_RUNNING = 'it takes longer than this request and goes on, so repeat this request now to get its result';

export const FORCE = 'To revoke regardless, run "coffer kv rotation revoke -force"';

export const incompleteSearch = (gap: string): RequestError =>
  new RequestError('bad-request', `the search for copies of a former value is incomplete: ${gap}. ${FORCE}`);

type Subject = readonly [Rotation, FormerValue];

/** One walk through the cluster. Its times are on the monotonic clock. */
interface Search {
  /** By the keys of their results. More may be added until it starts. */
  readonly subjects: Map<string, Subject>;
  /** When it starts. While it waits for the search before it, when it was asked for. */
  startMs: number;
  /** It never rejects. */
  readonly ended: Promise<void>;
}

interface Result {
  readonly found: FoundCopies;
  readonly endMs: number;
}

/** The search has no result yet. */
export interface Postponed {
  readonly retryInMs: number;
}

/** A new overlap needs a new search. */
const keyOf = ([rotation, former]: Subject): string => [rotation.id, former.id, former.revokeMs].join(' ');

/** A request does not take the result for a task, which may be older than the request's first attempt. */
const requestedKeyOf = (subject: Subject): string => `requested ${keyOf(subject)}`;

/** A search reads the whole cluster, so all tenants' tasks and requests share one, and a pause follows it. */
export class CopyChecks {
  readonly #deps: RotationDeps;
  readonly #store: RotationStore;
  /** Each is used once. */
  readonly #results = new Map<string, Result>();
  #running: Search | undefined;
  #next: Search | undefined;
  /** When the pauses that the searches so far call for would end. */
  #pausesEndMs = 0;

  constructor(deps: RotationDeps, store: RotationStore) {
    this.#deps = deps;
    this.#store = store;
  }

  /** For a former value whose overlap has ended. */
  async ofDue(rotation: Rotation, former: FormerValue): Promise<FoundCopies | Postponed> {
    const { clock } = this.#deps;
    const key = keyOf([rotation, former]);
    const earlier = this.#take(key);
    if (earlier) return earlier;

    const search = this.#searchFor(key, [rotation, former]);
    const nowMs = clock.monotonicMs();
    if (search.startMs <= nowMs) await this.#waitFor(search.ended, (this.#running?.startMs ?? nowMs) + WAIT_MS);
    const leftMs = search.startMs - clock.monotonicMs();
    const retryInMs = leftMs > 0 ? leftMs : Math.min(Math.max(-leftMs, WAIT_MS), RETRY_MS_MAX);
    return this.#take(key) ?? { retryInMs: Math.ceil(retryInMs) };
  }

  /** For a request. If it runs out of time, the results have a gap, and its repetition gets those of the search. */
  async ofRequested(
    rotation: Rotation,
    formerValues: readonly FormerValue[],
    request: Request,
  ): Promise<FoundCopies[]> {
    const nowMs = this.#deps.clock.monotonicMs();
    const subjects = formerValues.map((former): Subject => [rotation, former]);
    const missing = subjects.filter((subject) => !this.#resultAt(requestedKeyOf(subject)));
    const searches = missing.map((subject) => this.#searchFor(requestedKeyOf(subject), subject));
    const ended = Promise.all(searches.map((search) => search.ended));
    await this.#waitFor(ended, nowMs + (request.deadlineMs - nowMs) * REQUEST_SHARE);
    request.signal.throwIfAborted();

    const keys = subjects.map(requestedKeyOf);
    if (!keys.every((key) => this.#resultAt(key))) return [{ copies: [], gap: STILL_RUNNING }];
    return keys.flatMap((key) => this.#take(key) ?? []);
  }

  #resultAt(key: string): FoundCopies | undefined {
    const result = this.#results.get(key);
    return result && this.#deps.clock.monotonicMs() - result.endMs <= RESULT_MS ? result.found : undefined;
  }

  #take(key: string): FoundCopies | undefined {
    const found = this.#resultAt(key);
    this.#results.delete(key);
    return found;
  }

  async #waitFor(ended: Promise<unknown>, untilMs: number): Promise<void> {
    const { clock } = this.#deps;
    const leftMs = untilMs - clock.monotonicMs();
    if (leftMs <= 0) return;
    const timeout = Promise.withResolvers<void>();
    const cancel = clock.after(leftMs, timeout.resolve);
    await Promise.race([ended, timeout.promise]);
    cancel();
  }

  /** Returns the running search if it covers the subject, or else the next one. */
  #searchFor(key: string, subject: Subject): Search {
    if (this.#running?.subjects.has(key)) return this.#running;
    this.#next ??= this.#schedule();
    this.#next.subjects.set(key, subject);
    return this.#next;
  }

  #schedule(): Search {
    const { clock } = this.#deps;
    const startMs = (): number => Math.max(clock.monotonicMs(), this.#pausesEndMs - PAUSE_MS_MIN);
    const ended = Promise.resolve(this.#running?.ended).then(() => {
      search.startMs = startMs();
      return this.#run(search);
    });
    const search: Search = { subjects: new Map(), startMs: startMs(), ended };
    return search;
  }

  async #run(search: Search): Promise<void> {
    const { clock, log } = this.#deps;
    let found: ReadonlyMap<string, FoundCopies> = new Map();
    try {
      const { signal } = systemMount(this.#deps).context;
      if (search.startMs > clock.monotonicMs()) await sleep(clock, search.startMs - clock.monotonicMs(), signal);
      search.startMs = clock.monotonicMs();
      await this.#addDue(search);
      [this.#running, this.#next] = [search, undefined];
      found = await this.#search(search.subjects, signal);
    } catch (error) {
      log.warn('failed to search for copies of former values', { error });
    }
    if (this.#next === search) this.#next = undefined;
    this.#running = undefined;

    const endMs = clock.monotonicMs();
    const pauseMs = Math.min(Math.max(0, endMs - search.startMs) * PAUSE_FACTOR, PAUSE_MS_MAX);
    this.#pausesEndMs = Math.max(this.#pausesEndMs, endMs) + pauseMs;
    for (const key of this.#results.keys()) if (!this.#resultAt(key)) this.#results.delete(key);
    for (const key of search.subjects.keys()) this.#results.set(key, { found: found.get(key) ?? FAILED, endMs });
  }

  /** Their tasks would otherwise ask one after the other, and each wait for a search. */
  async #addDue({ subjects }: Search): Promise<void> {
    const nowMs = this.#deps.clock.nowMs();
    const isDue = (former: FormerValue): boolean =>
      isInOverlap(former) && former.revokeMs <= nowMs && former.checkMs <= nowMs;
    for await (const rotation of this.#store.all())
      for (const former of rotation.formerValues.filter(isDue))
        subjects.set(keyOf([rotation, former]), [rotation, former]);
  }

  /** @returns the results, by the keys of the subjects */
  async #search(subjects: ReadonlyMap<string, Subject>, signal: AbortSignal): Promise<Map<string, FoundCopies>> {
    const results = new Map<string, FoundCopies>();
    const queries = new Map<string, CopyQuery>();
    for (const [key, subject] of subjects) {
      const [, former] = subject;
      try {
        const query = await this.#queryOf(subject);
        if (query) queries.set(key, query);
        // An ID that never reached the secret has no value that could have been copied.
        else results.set(key, former.digests.length === 0 ? NO_COPIES : VALUE_GONE);
      } catch (error) {
        // One tenant's mount must not fail the search for all.
        if (!(error instanceof RequestError)) throw error;
        results.set(key, { copies: [], gap: `its secret could not be read (${error.code})` });
      }
    }
    const found = await this.#deps.incidents().currentCopies(queries, signal);
    return new Map([...results, ...found]);
  }

  /** Undefined if its values are unknown. */
  async #queryOf([stored, former]: Subject): Promise<CopyQuery | undefined> {
    const isKnown = (rotation: Rotation): boolean => Object.keys(valuesOf(rotation, former)).length > 0;
    const rotation = isKnown(stored) ? stored : withValues(stored, await this.#versionsOf(stored));
    if (!isKnown(rotation)) return undefined;
    const { namespace, accessor, name, owner, current } = rotation;
    const replacement = current ? valuesOf(rotation, current) : {};
    const isFromEndpoint = former.hasId;
    return { namespace, accessor, name, owner, isFromEndpoint, former: valuesOf(rotation, former), replacement };
  }

  async #versionsOf(rotation: Rotation): Promise<readonly JsonObject[]> {
    const { mount, name } = await RotatedSecret.of(this.#deps, rotation);
    const whole = await mount.type.secrets?.take(mount.context.view, name);
    return whole?.versions.map(({ data }) => data ?? {}) ?? [];
  }
}
