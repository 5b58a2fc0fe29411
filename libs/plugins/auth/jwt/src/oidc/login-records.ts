import { BoundedCache } from '@coffer/kernel';
import { endingRecords } from '@coffer/browser-login';
import type { MountContext, ReadableView, StorageView } from '@coffer/sdk';
import type { OpenLogin } from './login-state.ts';
import type { Vouched } from './provider.ts';

/** Logins that gave a token. */
const used = endingRecords<true>('oidc-used/');
/** What the provider said of people whose clients have not fetched their tokens yet. */
const arrived = endingRecords<Vouched>('oidc-arrived/', 'exact');

/** Attempts that a node remembers. Strangers make them up, so the oldest makes room. */
const ATTEMPTS_MAX = 10_000;

/**
 * What became of logins, until their states end. It makes a state good once. One that gave a token is noted in the
 * batch of that token. One that failed is remembered by the active node alone: strangers could fill the store with
 * them, and the provider wants another code for each attempt anyway.
 */
export class LoginRecords {
  readonly #attempts = new BoundedCache<string, true>(ATTEMPTS_MAX);

  /** @returns whether this is the first attempt to complete the login */
  attempt({ id }: OpenLogin): boolean {
    if (this.#attempts.get(id)) return false;
    this.#attempts.set(id, true);
    return true;
  }

  /** Whether the login gave its token. */
  async isOver(view: ReadableView, login: OpenLogin): Promise<boolean> {
    return (await used.get(view, login)) === true;
  }

  end(view: StorageView, login: OpenLogin): void {
    used.put(view, login, true);
    arrived.delete(view, login);
  }

  /** Keeps what the provider said for whoever began the login. */
  keep(view: StorageView, login: OpenLogin, vouched: Vouched): void {
    arrived.put(view, login, vouched);
  }

  async kept(view: ReadableView, login: OpenLogin): Promise<Vouched | undefined> {
    return arrived.get(view, login);
  }

  /** Forgets what belongs to states that have ended, since they are refused for that. */
  async tidy(mount: MountContext): Promise<void> {
    await used.tidy(mount);
    await arrived.tidy(mount);
  }
}
