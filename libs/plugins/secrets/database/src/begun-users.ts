import { RequestError } from '@coffer/sdk';
import type { BegunUser } from './user.ts';

/** `unknown`: nobody heard how the database ended it. */
type Outcome = 'under way' | 'unknown' | 'refused';

/** What this process knows of users that it is making, or has not made well. */
export class BegunUsers {
  readonly #begun = new Map<string, { readonly username: string; outcome: Outcome }>();

  /** @throws what `make` throws */
  async make({ id, username }: BegunUser, make: () => Promise<void>): Promise<void> {
    const begun: { readonly username: string; outcome: Outcome } = { username, outcome: 'under way' };
    this.#begun.set(id, begun);
    try {
      await make();
      this.#begun.delete(id);
    } catch (error) {
      begun.outcome = error instanceof RequestError && error.code === 'bad-request' ? 'refused' : 'unknown';
      throw error;
    }
  }

  /** The database made nothing: a user of that name is somebody else's. */
  wasRefused({ id }: BegunUser): boolean {
    return this.#begun.get(id)?.outcome === 'refused';
  }

  /** Whether somebody else is being given the same name. */
  isWanted({ id, username }: BegunUser): boolean {
    return [...this.#begun].some(
      ([other, begun]) => other !== id && begun.username === username && begun.outcome === 'under way',
    );
  }

  forget({ id }: BegunUser): void {
    this.#begun.delete(id);
  }
}
