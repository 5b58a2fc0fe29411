import { serverKeyId, userArnOfKey } from '@coffer/aws-client';
import { retryWhile, within } from '@coffer/kernel';
import { RequestError, singleton } from '@coffer/sdk';
import type { MountContext, ReadableView, StorageView } from '@coffer/sdk';
import { tokenSettingsOf } from './root.ts';
import type { Root } from './root.ts';

/** A read of a static role may wait for the lookup. */
const TIMEOUT_MS = 5000;
/** A failed lookup is not repeated for this long, so that reads cannot flood AWS. */
const RETRY_MS = 10_000;
/** A new key is usually accepted within ten seconds. */
const PROPAGATION_WAIT_MS = 15_000;
/** The server's credentials may change while it runs. */
const SERVER_KEY_TTL_MS = 60_000;

/** An access key, and the user that AWS has named for it. */
interface VerifiedKey {
  readonly accessKey: string;
  readonly arn: string;
}

const verifiedKey = singleton<VerifiedKey>('key-user');

interface Lookup {
  /** The settings that it was made with. */
  readonly id: string;
  readonly arn: Promise<string>;
  retryAtMs: number;
}

/**
 * Finds the IAM user whose access key a mount works with: the configured key, or else the server's. A key never
 * changes its user, so AWS is asked once, and its response is stored for all nodes.
 */
export class KeyUser {
  readonly #mount: MountContext;
  /** For a node that cannot store it, or has not yet. */
  #verified: VerifiedKey | undefined;
  #lookup: Lookup | undefined;
  #serverKey: { readonly id: Promise<string | undefined>; readonly expiresMs: number } | undefined;

  constructor(mount: MountContext) {
    this.#mount = mount;
  }

  /**
   * Returns the user's name in lower case, or undefined if the mount is no user of the static roles' account.
   *
   * @throws RequestError if the user is not known yet, and AWS does not name it
   */
  async nameOf(view: ReadableView, config: Root): Promise<string | undefined> {
    const key = await this.#verify(view, config);
    const [, account, name] = /:iam::(\d+):user\/(?:.*\/)?([^/]+)$/.exec(key?.arn ?? '') ?? [];
    // With role_arn, static roles manage the users of that role's account.
    const isSameAccount = config.roleArn === '' || config.roleArn.includes(`:iam::${account ?? ''}:`);
    return isSameAccount ? name?.toLowerCase() : undefined;
  }

  /** Stores the user, so that no node has to ask AWS again. @throws as `nameOf` */
  async store(view: StorageView, config: Root): Promise<void> {
    const key = await this.#verify(view, config);
    const stored = await verifiedKey.get(view);
    if (key && key.accessKey !== stored?.accessKey) verifiedKey.put(view, key);
  }

  /** Passes the stored user on to the key that a rotation has created for it. */
  async followRotation(view: StorageView, formerKey: string, accessKey: string): Promise<void> {
    const stored = await verifiedKey.get(view);
    if (stored?.accessKey === formerKey) verifiedKey.put(view, { accessKey, arn: stored.arn });
  }

  async #verify(view: ReadableView, config: Root): Promise<VerifiedKey | undefined> {
    const accessKey = await this.#keyOf(config);
    if (accessKey === undefined) return undefined;
    const stored = await verifiedKey.get(view);
    if (stored?.accessKey === accessKey) return stored;
    if (this.#verified?.accessKey === accessKey) return this.#verified;
    const verified = { accessKey, arn: await this.#lookUp(accessKey, config) };
    this.#verified = verified;
    return verified;
  }

  /** Returns undefined for a mount that works with a role's session, or has no credentials. */
  async #keyOf(config: Root): Promise<string | undefined> {
    if (config.accessKey !== '') return config.secretKey === '' ? undefined : config.accessKey;
    const { clock, system } = this.#mount;
    if (tokenSettingsOf(config).audience !== '' || system.nodeIdentity() === 'never') return undefined;
    const nowMs = clock.monotonicMs();
    if (!this.#serverKey || nowMs >= this.#serverKey.expiresMs)
      this.#serverKey = { id: serverKeyId(config.region), expiresMs: nowMs + SERVER_KEY_TTL_MS };
    return this.#serverKey.id;
  }

  /** Concurrent requests share one lookup. */
  #lookUp(accessKey: string, config: Root): Promise<string> {
    const { clock } = this.#mount;
    const { secretKey, iamEndpoint, stsEndpoint, region, stsRegion } = config;
    const id = JSON.stringify([accessKey, secretKey, iamEndpoint, stsEndpoint, region, stsRegion]);
    if (this.#lookup?.id === id && clock.monotonicMs() < this.#lookup.retryAtMs) return this.#lookup.arn;
    const lookup: Lookup = {
      id,
      retryAtMs: Number.POSITIVE_INFINITY,
      arn: this.#askAws(config).catch((error: unknown) => {
        lookup.retryAtMs = clock.monotonicMs() + RETRY_MS;
        throw error instanceof RequestError ? unknownUserError(error) : error;
      }),
    };
    this.#lookup = lookup;
    return lookup.arn;
  }

  #askAws(config: Root): Promise<string> {
    const { clock, signal, system } = this.#mount;
    const access = { ...config, nodeIdentity: system.nodeIdentity() };
    const timeout = new RequestError('outside-failed', 'AWS did not respond');
    return retryWhile(isUnknownKey, { clock, limitMs: PROPAGATION_WAIT_MS, signal }, () =>
      within(clock, TIMEOUT_MS, timeout, (limit) => userArnOfKey(access, AbortSignal.any([limit, signal]))),
    );
  }
}

const isUnknownKey = ({ cause }: Error): boolean => cause instanceof Error && cause.name === 'InvalidClientTokenId';

function unknownUserError(cause: RequestError): RequestError {
  return new RequestError(
    cause.code,
    "static roles must not hand out the mount's own IAM user, and AWS did not name the user of the mount's access key. " +
      `Check access_key, secret_key and sts_endpoint in config/root, and try again: ${cause.message}`,
    { cause },
  );
}
