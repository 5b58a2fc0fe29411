import { ApiError } from '@coffer/api-client';
import type { ApiClient } from '@coffer/api-client';
import type { Step } from '../translate/found.ts';
import type { Part } from './part.ts';

/** What became of one part. */
export interface PartResult {
  readonly made: number;
  /** Was there already, and stayed as it is. */
  readonly there: number;
  readonly failures: readonly Failure[];
}

export interface Failure {
  readonly path: string;
  readonly reason: string;
}

/** Requests that are under way at a time. */
const AT_ONCE = 8;

/** The first run may have been stopped before it made the thing, or somebody made another since. */
const UNSEEN = 'nothing shows whether it is there: write it by hand if it is not';

const called = <T>(value: T | (() => T)): T => (typeof value === 'function' ? (value as () => T)() : value);

/**
 * Makes all things of a part that are not there. Each is whole or not there, so that it can be broken off at any moment
 * and begun again.
 *
 * @param tell gets how many things were looked at so far
 * @throws SourceError, ConnectionError, and ApiError where the server fails: what it refuses is in the result
 */
export async function takeOver(part: Part, tell: (count: number) => void): Promise<PartResult> {
  const work = new PartWork(part, tell);
  if (part.mount) await work.make(part.mount);
  // Without the mount, nothing else has a place.
  if (work.result.failures.length > 0) return work.result;
  let group: Step[] = [];
  for await (const found of part.found()) {
    if ('left' in found) continue;
    const [first] = group;
    if (first && (first.what !== found.what || found.inTurn || group.length >= AT_ONCE)) {
      await Promise.all(group.map((step) => work.make(step)));
      group = [];
    }
    group.push(found);
  }
  await Promise.all(group.map((step) => work.make(step)));
  return work.result;
}

class PartWork {
  readonly #client: ApiClient;
  readonly #isNew: boolean;
  readonly #tell: (count: number) => void;
  readonly #failures: Failure[] = [];
  #made = 0;
  #there = 0;

  constructor({ client, mount }: Part, tell: (count: number) => void) {
    this.#client = client;
    this.#isNew = mount !== undefined;
    this.#tell = tell;
  }

  get result(): PartResult {
    return { made: this.#made, there: this.#there, failures: this.#failures };
  }

  async make(step: Step): Promise<void> {
    const path = called(step.path);
    try {
      if (step.seen === 'never' && !this.#isNew) this.#failures.push({ path, reason: UNSEEN });
      else if (await this.#isThere(step, path)) this.#there++;
      else await this.#send(step, path);
    } catch (error) {
      if (!(error instanceof ApiError) || error.status >= 500) throw error;
      this.#failures.push({ path, reason: error.errors.join('; ') || `status ${String(error.status)}` });
    }
    this.#tell(this.#made + this.#there + this.#failures.length);
  }

  async #send({ refusal, byReading, body, ifMade }: Step, path: string): Promise<void> {
    const reason = refusal?.();
    if (reason !== undefined) {
      this.#failures.push({ path, reason });
      return;
    }
    const answer = await this.#client.send(
      byReading ? { method: 'GET', path } : { method: 'POST', path, body: called(body) },
    );
    ifMade?.(answer?.data ?? {});
    this.#made++;
  }

  async #isThere({ seen = {} }: Step, path: string): Promise<boolean> {
    if (seen === 'twice' || seen === 'never') return false;
    const asked = called(seen.path ?? path);
    try {
      const answer = await this.#client.send({
        method: seen.body ? 'POST' : 'GET',
        path: asked,
        ...(seen.body ? { body: seen.body } : {}),
      });
      return seen.isThere?.(answer?.data ?? {}) ?? true;
    } catch (error) {
      if (error instanceof ApiError && [400, 403, 404].includes(error.status)) return false;
      throw error;
    }
  }
}
