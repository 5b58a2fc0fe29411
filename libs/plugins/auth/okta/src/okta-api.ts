import { readJson, readJsonList } from '@coffer/http-client';
import type { HttpAnswer, HttpClient } from '@coffer/http-client';
import { sleep } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { RequestError, badRequest } from '@coffer/sdk';
import { serverOf } from './config.ts';
import type { Config } from './config.ts';

/** What somebody shows. */
export interface Credentials {
  readonly username: string;
  readonly password: string;
  /** Of an authenticator; '' to be asked on the phone. */
  readonly passcode: string;
  /** The provider of the factor to use, such as `OKTA` or `GOOGLE`; any if empty or left out. */
  readonly provider?: string;
  /** By which the client asks for the number to pick on the phone. */
  readonly nonce?: string;
}

/** Where the number of a push challenge is left for the client. */
export type ShowNumber = (correctAnswer: number) => void;

/** What Okta's authentication says (https://developer.okta.com/docs/reference/api/authn/). */
interface Outcome {
  readonly status?: unknown;
  readonly stateToken?: unknown;
  readonly factorResult?: unknown;
  readonly _embedded?: {
    readonly user?: { readonly id?: unknown };
    readonly factors?: readonly { readonly id?: unknown; readonly factorType?: unknown; readonly provider?: unknown }[];
    readonly factor?: { readonly _embedded?: { readonly challenge?: { readonly correctAnswer?: unknown } } };
  };
}

type Group = { readonly profile?: { readonly name?: unknown } } | null;
type Json = Readonly<Record<string, unknown>>;

const ASKED_EVERY_MS = 1000;
/** Asked for at a time. Okta may give fewer, and name a next page. */
const GROUPS_MAX = 10_000;
const PAGES_MAX = 50;

/** An organization at Okta. */
export class OktaApi {
  readonly #client: HttpClient;
  readonly #clock: Clock;
  readonly #config: Config;
  readonly #base: string;

  constructor(client: HttpClient, clock: Clock, config: Config, base?: string) {
    this.#client = client;
    this.#clock = clock;
    this.#config = config;
    this.#base = base ?? `https://${serverOf(config).join('.')}`;
  }

  /**
   * The id of the person to whom name and password belong, and the second factor, if Okta wants one.
   *
   * @returns undefined where Okta does not let him in
   * @throws RequestError `outside-failed`
   */
  async personBy(credentials: Credentials, show: ShowNumber, signal: AbortSignal): Promise<string | undefined> {
    const { username, password } = credentials;
    const first = await this.#authn('', { username, password }, signal);
    const id = first?._embedded?.user?.id;
    if (!first || typeof id !== 'string') return undefined;
    if (first.status === 'SUCCESS' || first.status === 'PASSWORD_WARN') return id;
    if (!/^MFA_/.test(String(first.status))) return undefined;
    if (this.#config.skipsSecondFactor) return id;
    return first.status === 'MFA_REQUIRED' && (await this.#proves(first, credentials, show, signal)) ? id : undefined;
  }

  /** Names of the groups of a person; none without a token for the API. @throws RequestError `outside-failed` */
  async groupsOf(id: string, signal: AbortSignal): Promise<readonly string[]> {
    const { apiToken } = this.#config;
    if (apiToken === '') return [];
    const url = `${this.#base}/api/v1/users/${encodeURIComponent(id)}/groups`;
    // A token from a file ends with a line break.
    const headers = { accept: 'application/json', authorization: `SSWS ${apiToken.trim()}` };
    const names: unknown[] = [];
    let query: string | undefined = `?limit=${String(GROUPS_MAX)}`;
    for (let page = 1; query !== undefined; page++) {
      // A part of them will not do: groups may deny something, or need a second factor.
      if (page > PAGES_MAX)
        throw new RequestError('outside-failed', `the groups of a user: expected at most ${String(PAGES_MAX)} pages`);
      const answer: HttpAnswer = await this.#client.send({ url: url + query, headers, signal });
      for (const group of readJsonList(answer, 'the groups of a user') as readonly Group[])
        names.push(group?.profile?.name);
      query = queryOfNextPage(answer);
    }
    return names.filter((name) => typeof name === 'string');
  }

  /** By a code, or by a question on the phone, for as long as the client waits. */
  async #proves(
    { stateToken, _embedded }: Outcome,
    { passcode, provider, nonce }: Credentials,
    show: ShowNumber,
    signal: AbortSignal,
  ): Promise<boolean> {
    const type = passcode === '' ? 'push' : 'token:software:totp';
    const factor = _embedded?.factors?.find(
      (each) => each.factorType === type && (!provider || each.provider === provider),
    );
    if (!factor) return false;
    const path = `/factors/${encodeURIComponent(String(factor.id))}/verify`;
    for (;;) {
      const body = { stateToken, ...(passcode === '' ? {} : { passCode: passcode }) };
      const answer = await this.#authn(path, body, signal);
      if (answer?.status !== 'MFA_CHALLENGE' || answer.factorResult !== 'WAITING') return answer?.status === 'SUCCESS';
      const number = answer._embedded?.factor?._embedded?.challenge?.correctAnswer;
      if (typeof number === 'number') {
        if (!nonce) throw badRequest('nonce: Okta asks for a number challenge; send a nonce, and read verify/<nonce>');
        show(number);
      }
      await sleep(this.#clock, ASKED_EVERY_MS, signal);
    }
  }

  /** @returns undefined for a refusal */
  async #authn(path: string, body: Json, signal: AbortSignal): Promise<Outcome | undefined> {
    const answer = await this.#client.send({
      url: `${this.#base}/api/v1/authn${path}`,
      method: 'POST',
      headers: { accept: 'application/json', 'content-type': 'application/json' },
      body: JSON.stringify(body),
      signal,
    });
    return answer.status === 401 || answer.status === 403 ? undefined : readJson(answer, "Okta's authentication");
  }
}

/** The query alone (RFC 8288): the token of the mount goes to no address that an answer names. */
function queryOfNextPage({ headers: { link = '' } }: HttpAnswer): string | undefined {
  return /<[^<>?]*(\?[^<>]*)>; *rel="next"/.exec(String(link))?.[1];
}
