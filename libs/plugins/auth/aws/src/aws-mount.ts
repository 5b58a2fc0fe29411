import type { Instance } from '@aws-sdk/client-ec2';
import { authenticateKey } from '@coffer/aws-client';
import { httpClient } from '@coffer/http-client';
import type { HttpClient } from '@coffer/http-client';
import { BoundedCache, SerialQueue } from '@coffer/kernel';
import { AskedOnce, Complaints } from '@coffer/outside-login';
import { FallbackCredentials, accessKeyCredential, singleConfig } from '@coffer/schedule';
import { badRequest, identityTokenOf, loginSemaphore } from '@coffer/sdk';
import type { MountContext, ReadableView, Request, Semaphore } from '@coffer/sdk';
import { AwsAccount } from './aws-account.ts';
import type { KnownPrincipal } from './aws-account.ts';
import { askCallerIdentity } from './caller-identity.ts';
import type { CallerIdentity } from './caller-identity.ts';
import { NO_CLIENT_CONFIG, clientConfig, federationOf, stsRoles } from './client-config.ts';
import type { ClientConfig } from './client-config.ts';
import type { SignedRequest } from './signed-request.ts';
import { tidyByItself } from './tidy.ts';

/** Logins of strangers for whom STS is asked at a time, and for how long others wait. */
const QUESTIONS_MAX = 64;
const WAIT_SECONDS = 10;
const ACCOUNTS_MAX = 100;
const CALLERS_MAX = 10_000;
const TIDY_EVERY_MS = 60 * 60_000;

/** A mount of the method: what its paths share. */
export class AwsMount {
  readonly mount: MountContext;
  readonly fallbacks: FallbackCredentials<ClientConfig>;
  readonly #sts: HttpClient = httpClient();
  readonly #semaphore: Semaphore;
  readonly #callers = new AskedOnce<CallerIdentity>();
  /** Ids of the principals of a role that is written. */
  readonly resolved = new AskedOnce<readonly string[]>();
  /** The instance that logs in, or for which somebody does. */
  readonly instances = new AskedOnce<Instance>();
  readonly knownCallers = new BoundedCache<string, { readonly known: KnownPrincipal; readonly untilMs: number }>(
    CALLERS_MAX,
  );
  /** Those that were opened by one configuration: another one has other credentials. */
  #open = { config: '', accounts: new Map<string, AwsAccount>() };
  readonly complaints: Complaints;
  /** A root rotation or a rollback would delete the key that another rotation is about to store. */
  readonly keyChanges = new SerialQueue();
  #tidyMs = Number.NEGATIVE_INFINITY;

  constructor(mount: MountContext) {
    this.mount = mount;
    this.fallbacks = new FallbackCredentials(mount, {
      ...accessKeyCredential<ClientConfig>(),
      configs: singleConfig(clientConfig),
      authenticate: (config, signal) => authenticateKey({ ...config, region: '' }, signal),
    });
    this.#semaphore = loginSemaphore(mount.clock, QUESTIONS_MAX, WAIT_SECONDS);
    this.complaints = new Complaints(mount);
  }

  /** The principal that has signed a request. @throws RequestError */
  callerOf(request: Request, signed: SignedRequest, config: ClientConfig): Promise<CallerIdentity> {
    return this.#callers.ask(request, { signed, config }, () =>
      this.#semaphore.run(request, () =>
        this.complaints.asked(
          'failed to verify the caller with STS',
          () => askCallerIdentity(this.#sts, this.mount.clock, signed, config, request.signal),
          'refusals',
        ),
      ),
    );
  }

  /** With the credentials of the mount itself. */
  ownAccount(view: ReadableView): Promise<AwsAccount> {
    return this.account(view, '', '');
  }

  /** Removes records that have ended, once an hour. */
  async tidyNowAndThen(): Promise<void> {
    const nowMs = this.mount.clock.monotonicMs();
    if (nowMs < this.#tidyMs) return;
    this.#tidyMs = nowMs + TIDY_EVERY_MS;
    await tidyByItself(this.mount);
  }

  /** An account as the mount sees it: by the role that `config/sts` names for it, or with its own credentials. */
  async account(view: ReadableView, accountId: string, region: string): Promise<AwsAccount> {
    const config = await this.fallbacks.resolve((await clientConfig.get(view)) ?? NO_CLIENT_CONFIG);
    // They may be written one by one. With half a pair, the server's own credentials are not what the operator meant.
    if ((config.accessKey === '') !== (config.secretKey === ''))
      throw badRequest('config/client: expected both access_key and secret_key, or neither');
    const { roleArn = '', externalId = '' } = (await stsRoles.get(view, accountId)) ?? {};
    const accounts = this.#accountsBy(JSON.stringify(config));
    const place = { region, roleArn, externalId, nodeIdentity: this.mount.system.nodeIdentity() };
    const key = JSON.stringify(place);
    const known = accounts.get(key);
    if (known) return known;
    const federation = federationOf(config);
    const token = (): Promise<string> => identityTokenOf(this.mount.system, federation);
    const webIdentity = federation.audience === '' ? undefined : { roleArn: federation.roleArn, token };
    const opened = new AwsAccount({ ...config, ...place, webIdentity }, this.mount.clock, this.mount.signal);
    accounts.set(key, opened);
    const [oldest] = accounts.keys();
    if (accounts.size > ACCOUNTS_MAX && oldest !== undefined) {
      accounts.get(oldest)?.close();
      accounts.delete(oldest);
    }
    return opened;
  }

  #accountsBy(config: string): Map<string, AwsAccount> {
    if (this.#open.config !== config) this.#beginWith(config);
    return this.#open.accounts;
  }

  /** Ends the connections of the configuration until now. */
  #beginWith(config: string): void {
    for (const account of this.#open.accounts.values()) account.close();
    this.#open = { config, accounts: new Map() };
  }

  close(): void {
    this.#beginWith('');
    this.#sts.close();
  }
}
