import { userArnOfKey } from '@coffer/aws-client';
import { within } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';
import type { Root } from './root.ts';

/** A read of a static role may wait for the lookup. */
const TIMEOUT_MS = 2000;
/** A new key is usually accepted within ten seconds. */
const RETRY_MS = 10_000;

interface Lookup {
  /** The settings that it was made with. */
  readonly id: string;
  readonly arn: Promise<string | undefined>;
  retryAtMs: number;
}

/** Finds the IAM user of a mount's access key. A key never changes its user, so AWS is asked once. */
export class KeyUser {
  readonly #mount: MountContext;
  #last: Lookup | undefined;

  constructor(mount: MountContext) {
    this.#mount = mount;
  }

  /** Returns the name in lower case, if the user is in the static roles' account; undefined if AWS cannot tell. */
  async nameOf(config: Root): Promise<string | undefined> {
    if (config.accessKey === '' || config.secretKey === '') return undefined;
    const [, account, name] = /:iam::(\d+):user\/(?:.*\/)?([^/]+)$/.exec((await this.#arnOf(config)) ?? '') ?? [];
    // With role_arn, static roles manage the users of that role's account.
    const isSameAccount = config.roleArn === '' || config.roleArn.includes(`:iam::${account ?? ''}:`);
    return isSameAccount ? name?.toLowerCase() : undefined;
  }

  #arnOf(config: Root): Promise<string | undefined> {
    const { clock, log, signal } = this.#mount;
    const id = JSON.stringify([config.accessKey, config.secretKey, config.iamEndpoint, config.stsEndpoint]);
    if (this.#last?.id === id && clock.monotonicMs() < this.#last.retryAtMs) return this.#last.arn;
    const timeout = new RequestError('outside-failed', 'AWS did not respond');
    const asked = within(clock, TIMEOUT_MS, timeout, (limit) => userArnOfKey(config, AbortSignal.any([limit, signal])));
    const lookup: Lookup = {
      id,
      retryAtMs: Number.POSITIVE_INFINITY,
      arn: asked.catch((error: unknown) => {
        lookup.retryAtMs = clock.monotonicMs() + RETRY_MS;
        if (!(error instanceof RequestError)) throw error;
        log.warn("failed to find the IAM user of the mount's access key", { reason: error.message });
        return undefined;
      }),
    };
    this.#last = lookup;
    return lookup.arn;
  }
}
