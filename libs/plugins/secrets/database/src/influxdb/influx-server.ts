import { httpClient, membersIn } from '@coffer/http-client';
import type { HttpAnswer, HttpClient } from '@coffer/http-client';
import { DatabaseFailure, LATEST_MS } from '../driver/database-driver.ts';
import type { ConnectionSettings } from '../driver/database-driver.ts';
import { withoutSecrets } from '../driver/without-secrets.ts';
import { escaped } from './fill-statements.ts';

/** The user that asks. With a `nextPassword` both are tried. */
export type InfluxLogin = Pick<ConnectionSettings, 'username' | 'password' | 'nextPassword'>;

interface Result {
  readonly error?: unknown;
}

/** The server says these with status 200: its file of users cannot be written, it is busy, or it ends. */
const PASSING =
  /\/meta\.db(?:tmp)?: |^(?:max-concurrent-queries|query-timeout) limit |^query (?:engine shutdown|interrupted)/;

const basic = (username: string, password: string): string => Buffer.from(`${username}:${password}`).toString('base64');

/** The endpoint `/query` of InfluxDB 1.x. */
export class InfluxServer {
  readonly #url: string;
  readonly #client: HttpClient;
  #underWay = 0;
  #isClosed = false;

  /** Connects to nothing yet. @throws DatabaseFailure `settings` */
  constructor(settings: ConnectionSettings) {
    const { connectionUrl, tlsCa, tlsCertificate, privateKey, skipsTlsVerification } = settings;
    const { timeoutSeconds = 0, needsTls13 = false } = settings;
    this.#url = `${connectionUrl}/query`;
    try {
      this.#client = httpClient({
        caPem: tlsCa,
        trustsAnybody: skipsTlsVerification,
        needsTls13,
        timeoutMs: timeoutSeconds > 0 ? Math.min(Math.ceil(timeoutSeconds * 1000), LATEST_MS) : LATEST_MS,
        ...(privateKey === '' ? {} : { clientCertificate: { certPem: tlsCertificate, keyPem: privateKey } }),
      });
    } catch (error) {
      throw new DatabaseFailure('settings', `expected certificates and keys in PEM: ${(error as Error).message}`);
    }
  }

  /**
   * Runs statements, up to the first that fails. Those before it stay in effect.
   *
   * @param secrets are taken out of what the server says
   * @throws DatabaseFailure; the reason of the signal
   */
  async run(login: InfluxLogin, query: string, signal: AbortSignal, secrets: readonly string[] = []): Promise<void> {
    const { username, password, nextPassword } = login;
    if (username === '') throw new DatabaseFailure('settings', 'username cannot be empty');
    let answer = await this.#send(username, password, query, signal);
    if (answer.status === 401 && nextPassword !== undefined)
      answer = await this.#send(username, nextPassword, query, signal);
    const reason = reasonIn(answer);
    if (reason === undefined) return;
    if (answer.status === 401)
      throw new DatabaseFailure(
        'not-let-in',
        `authentication failed for user "${username}": wrong username or password`,
      );
    const own = [password, nextPassword ?? password].flatMap((each) => [basic(username, each), each]);
    const text = withoutSecrets(reason, [...secrets.map(escaped), ...secrets, ...own]);
    const isPassing = answer.status >= 500 || answer.status === 429 || PASSING.test(reason);
    throw new DatabaseFailure(isPassing ? 'unreachable' : 'refused', text);
  }

  /** Ends its connections as soon as nothing is under way. */
  close(): void {
    this.#isClosed = true;
    if (this.#underWay === 0) this.#client.close();
  }

  /** Passwords stand in headers and bodies alone: the server logs URLs. */
  async #send(username: string, password: string, query: string, signal: AbortSignal): Promise<HttpAnswer> {
    const headers = {
      authorization: `Basic ${basic(username, password)}`,
      'content-type': 'application/x-www-form-urlencoded',
    };
    const body = new URLSearchParams({ q: query }).toString();
    this.#underWay++;
    try {
      return await this.#client.send({ url: this.#url, method: 'POST', headers, body, signal });
    } catch (error) {
      throw signal.aborted ? signal.reason : new DatabaseFailure('unreachable', (error as Error).message);
    } finally {
      this.#underWay--;
      if (this.#isClosed) this.close();
    }
  }
}

/**
 * @returns undefined where all statements were run
 * @throws DatabaseFailure `unreachable` for the page of a proxy
 */
function reasonIn(answer: HttpAnswer): string | undefined {
  const { status, headers } = answer;
  const { error, results } = 'x-influxdb-version' in headers ? membersIn(answer) : {};
  if (typeof error === 'string') return error;
  if (status !== 200 || !Array.isArray(results))
    throw new DatabaseFailure(
      'unreachable',
      `unexpected response with status ${String(status)}: the server does not look like InfluxDB`,
    );
  return (results as readonly (Result | null)[])
    .map((result) => result?.error)
    .find((text) => typeof text === 'string');
}
