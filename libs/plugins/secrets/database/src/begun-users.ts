import { RequestError } from '@coffer/sdk';
import type { BegunUser } from './user.ts';

/** Remembers the users that the database refused to create, until their rollback. */
export class BegunUsers {
  readonly #refused = new Set<string>();

  /** @throws what `make` throws */
  async make({ id }: BegunUser, make: () => Promise<void>): Promise<void> {
    try {
      await make();
    } catch (error) {
      if (error instanceof RequestError && error.code === 'bad-request') this.#refused.add(id);
      throw error;
    }
  }

  /** The database made nothing: a user of that name is somebody else's. */
  wasRefused({ id }: BegunUser): boolean {
    return this.#refused.has(id);
  }

  forget({ id }: BegunUser): void {
    this.#refused.delete(id);
  }
}
