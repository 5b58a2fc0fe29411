import { ApiClient, ApiError, ConnectionError } from '@coffer/api-client';
import type { ApiRequest, ApiResponse, Receiver } from '@coffer/api-client';
import { BoundedCache, jsonObjectIn } from '@coffer/kernel';
import { AccessFailure } from './access-failure.ts';
import type { AccountTokens } from './account-tokens.ts';
import { loginRefusal } from './login-refusal.ts';
import type { WorkloadLogin } from './workload-login.ts';

/** Asks for secrets as workloads, and keeps their tokens, so that each logs in once, and not each time. */
export class WorkloadSessions {
  readonly #accounts: AccountTokens;
  /** Of logins that may be under way, by all that a login consists of. */
  readonly #tokens: BoundedCache<string, Promise<string>>;

  /** @param tokensMax more are forgotten, and logged in for again */
  constructor(accounts: AccountTokens, tokensMax: number) {
    this.#accounts = accounts;
    this.#tokens = new BoundedCache(tokensMax);
  }

  /**
   * A token that is refused is replaced once: it may have ended.
   *
   * @param accountToken of the service account, where the caller has one. Secret
   * @returns an answer with `data`
   * @throws AccessFailure that names the path
   */
  async ask(login: WorkloadLogin, request: ApiRequest, accountToken?: string): Promise<ApiResponse> {
    return (await this.request(login, request, accountToken)).response;
  }

  /** As `ask`. `viaCache`: the response came through the cache of an agent or proxy, which renews leases. */
  async request(
    login: WorkloadLogin,
    request: ApiRequest,
    accountToken?: string,
  ): Promise<{ readonly response: ApiResponse; readonly viaCache: boolean }> {
    const { headers, body } = await explained(
      this.#loggedIn(login, (client, token) => client.transfer({ ...request, token }), accountToken),
      request,
      login,
    );
    const response: ApiResponse | undefined = jsonObjectIn(body.toString('utf8'));
    if (response?.data) return { response, viaCache: headers['x-cache'] === 'HIT' || headers['x-cache'] === 'MISS' };
    throw new AccessFailure('missing', `${request.path} has no data`);
  }

  /** Receives messages until either end closes the connection. @throws AccessFailure */
  listen(login: WorkloadLogin, request: ApiRequest, receiver: Receiver): Promise<void> {
    const listening = this.#loggedIn(login, (client, token) => client.receive({ ...request, token }, receiver));
    return explained(listening, request, login);
  }

  async #loggedIn<T>(
    login: WorkloadLogin,
    work: (client: ApiClient, token: string) => Promise<T>,
    accountToken?: string,
  ): Promise<T> {
    const client = new ApiClient(login.server);
    const key = JSON.stringify(login);
    const known = this.#tokens.get(key);
    const first = known ?? this.#login(key, login, client, accountToken);
    try {
      return await work(client, await first);
    } catch (error) {
      if (!known || !(error instanceof ApiError) || error.status !== 403) throw error;
      // Another request of the workload may have logged in meanwhile.
      const newer = this.#tokens.get(key);
      const token = await (newer && newer !== known ? newer : this.#login(key, login, client, accountToken));
      return work(client, token);
    }
  }

  #login(key: string, login: WorkloadLogin, client: ApiClient, accountToken?: string): Promise<string> {
    const token = this.#newToken(login, client, accountToken);
    this.#tokens.set(key, token);
    // The failure is told to those who wait for the token.
    token.catch(() => {
      if (this.#tokens.get(key) === token) this.#tokens.delete(key);
    });
    return token;
  }

  async #newToken(login: WorkloadLogin, client: ApiClient, accountToken?: string): Promise<string> {
    const jwt = accountToken ?? (await this.#accounts.make(login.workload, login.audience));
    const path = `auth/${login.mountPath}/login`;
    try {
      const answer = await client.send({ method: 'POST', path, body: { role: login.role, jwt }, token: '' });
      const token = answer?.auth?.client_token;
      if (!token)
        throw new AccessFailure('denied', `${path}: the login returned no token; check whether it requires MFA`);
      return token;
    } catch (error) {
      throw error instanceof ApiError ? loginRefusal(error, login) : error;
    }
  }
}

async function explained<T>(work: Promise<T>, { path }: ApiRequest, login: WorkloadLogin): Promise<T> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof ApiError) throw refusalOf(error, path, login);
    if (error instanceof ConnectionError) throw new AccessFailure('unavailable', error.message);
    throw mistakeOf(error, login) ?? error;
  }
}

/** For settings of a class or a resource from which Node makes no request. @returns undefined for other failures */
function mistakeOf(error: unknown, { server }: WorkloadLogin): AccessFailure | undefined {
  const code = String((error as NodeJS.ErrnoException | undefined)?.code);
  const mistake = (message: string): AccessFailure => new AccessFailure('mistake', message);
  if (code === 'ERR_INVALID_URL')
    return mistake(
      `server address: expected http://host:port or https://host:port, got ${JSON.stringify(server.address)}`,
    );
  if (code === 'ERR_INVALID_CHAR' && server.namespace !== undefined)
    return mistake(`namespace: expected a valid HTTP header value, got ${JSON.stringify(server.namespace)}`);
  if (code.startsWith('ERR_OSSL_'))
    return mistake(`TLS certificates and keys: expected PEM, and a key that matches its certificate (${code})`);
  return undefined;
}

function refusalOf(
  { status, errors, body, isMissing }: ApiError,
  path: string,
  { role }: WorkloadLogin,
): AccessFailure {
  const said = [...errors, ...(body?.warnings ?? [])].join('; ');
  const why = `${String(status)}${said === '' ? '' : `: ${said}`}`;
  if (isMissing) return new AccessFailure('missing', `no secret exists at ${path} (${why})`);
  if (status === 404) return new AccessFailure('unavailable', `${path}: a proxy has no route to the server (${why})`);
  if (status === 403) return new AccessFailure('denied', `role "${role}" may not read ${path} (${why})`);
  return new AccessFailure(status < 500 ? 'mistake' : 'unavailable', `${path}: ${why}`);
}
