import { httpClient } from '@coffer/http-client';
import { AskedOnce, Complaints, PasswordSeal } from '@coffer/outside-login';
import { badRequest, failedWith, loginSemaphore } from '@coffer/sdk';
import type { RequestError, MountContext, Request, Semaphore } from '@coffer/sdk';
import type { Config } from './config.ts';
import { GithubApi, GithubRateLimit } from './github-api.ts';
import type { Member } from './github-api.ts';

/** Logins of strangers for whom GitHub is asked at a time, and for how long others wait. */
const QUESTIONS_MAX = 32;
const WAIT_SECONDS = 10;

/** A mount of the method: what its paths share. */
export class Github {
  readonly mount: MountContext;
  readonly tokens: PasswordSeal;
  readonly #client = httpClient();
  readonly #members = new AskedOnce<Member | undefined>();
  readonly #organizations = new AskedOnce<number>();
  readonly #semaphore: Semaphore;
  readonly #complaints: Complaints;

  constructor(mount: MountContext) {
    this.mount = mount;
    this.tokens = new PasswordSeal(mount);
    this.#semaphore = loginSemaphore(mount.clock, QUESTIONS_MAX, WAIT_SECONDS);
    this.#complaints = new Complaints(mount);
  }

  /** The owner of a token, who is in the organization. @throws RequestError */
  async memberBy(request: Request, config: Config, token: string): Promise<Member> {
    const { organizationId, baseUrl } = config;
    const member = await this.#members
      .ask(request, { config, token }, () =>
        this.#semaphore.run(request, () =>
          this.#complaints.asked('failed to look up the owner of the token on GitHub', () =>
            new GithubApi(this.#client, baseUrl).member(token, organizationId, request.signal),
          ),
        ),
      )
      .catch((error: unknown) => {
        // Other failures are only logged: they may name internal hosts.
        const { cause } = error as Error;
        throw cause instanceof GithubRateLimit ? cause : error;
      });
    if (!member) throw refusal();
    return member;
  }

  /** @throws RequestError */
  async organizationId(request: Request, name: string, baseUrl: string): Promise<number> {
    return this.#organizations
      .ask(request, { name, baseUrl }, () => new GithubApi(this.#client, baseUrl).organizationId(name, request.signal))
      .catch((error: unknown) => {
        const why = (error as Error).message;
        throw badRequest(`unable to fetch the organization_id, you must manually set it in the config: ${why}`);
      });
  }

  close(): void {
    this.#client.close();
  }
}

/** The same for invalid tokens and for people outside the organization. hvac matches both status and text. */
export function refusal(): RequestError {
  return failedWith('user is not part of required org, or the token is invalid');
}
