import { httpClient } from '@coffer/http-client';
import { AskedOnce, Complaints, PasswordSeal } from '@coffer/outside-login';
import { RequestError, loginSemaphore } from '@coffer/sdk';
import type { MountContext, Request, Semaphore } from '@coffer/sdk';
import type { Config } from './config.ts';
import { OktaApi } from './okta-api.ts';
import type { Credentials, Denial, User } from './okta-api.ts';

/** Logins for which Okta is asked at a time, and for how long others wait. People look for their phones meanwhile. */
const QUESTIONS_MAX = 64;
const WAIT_SECONDS = 10;

type Member = User & { readonly groups: readonly string[] };

/** A mount of the method: what its paths share. */
export class Okta {
  readonly mount: MountContext;
  readonly passwords: PasswordSeal;
  readonly #client = httpClient();
  /** In place of Okta's, in tests. */
  readonly #base: string | undefined;
  readonly #logins = new AskedOnce<Member | Denial>();
  /** Numbers of push challenges by nonce, while their logins wait. */
  readonly #numbers = new Map<string, number>();
  readonly #semaphore: Semaphore;
  readonly #complaints: Complaints;

  constructor(mount: MountContext, base?: string) {
    this.mount = mount;
    this.#base = base;
    this.passwords = new PasswordSeal(mount);
    this.#semaphore = loginSemaphore(mount.clock, QUESTIONS_MAX, WAIT_SECONDS);
    this.#complaints = new Complaints(mount);
  }

  /** The user to whom the credentials belong. @throws RequestError */
  async authenticate(request: Request, config: Config, credentials: Credentials): Promise<Member> {
    const api = new OktaApi(this.#client, this.mount.clock, config, this.#base);
    const verdict = await this.#logins.ask(request, { config, credentials }, () =>
      this.#semaphore.run(request, () =>
        this.#complaints.asked(
          'failed to verify the login with Okta',
          () => this.#logIn(api, credentials, request.signal),
          'refusals',
        ),
      ),
    );
    if ('id' in verdict) return verdict;
    throw refusal(verdict.reason);
  }

  /** The number to pick on the phone for the login that waits with this nonce. */
  correctAnswer(nonce: string): number | undefined {
    return this.#numbers.get(nonce);
  }

  async #logIn(api: OktaApi, credentials: Credentials, signal: AbortSignal): Promise<Member | Denial> {
    const { nonce = '' } = credentials;
    const verdict = await api
      .personBy(credentials, (number) => this.#numbers.set(nonce, number), signal)
      .finally(() => this.#numbers.delete(nonce));
    return 'id' in verdict ? { ...verdict, groups: await api.groupsOf(verdict.id, signal) } : verdict;
  }

  close(): void {
    this.#client.close();
  }
}

/** The same for unknown names, wrong passwords and wrong passcodes. */
export const refusal = (reason?: string): RequestError =>
  new RequestError('invalid-credentials', `okta auth failed${reason ? `: ${reason}` : ''}`, {
    detail: reason ? undefined : { type: 'wrong-password' },
  });
