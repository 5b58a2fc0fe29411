import { readJson } from '@coffer/http-client';
import type { HttpClient } from '@coffer/http-client';
import type { Clock, Log, MaybePromise } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { KeySource } from './key-source.ts';
import { KeptAnswer } from './kept-answer.ts';
import { keysOfSet } from './verification-key.ts';
import type { VerificationKey } from './verification-key.ts';

export interface RemoteKeysOptions {
  /** Address of the key set. An issuer may move it, so it is asked for each time. */
  readonly url: () => MaybePromise<string>;
  readonly client: HttpClient;
  readonly clock: Clock;
  readonly log: Log;
  /** Left out: a process that starts while the issuer is away knows no keys. */
  readonly memory?: KeyMemory;
}

/** Where a key set outlives the process: the next active node may have to serve while the issuer is away. */
export interface KeyMemory {
  /** The set that was remembered last. */
  recall(): MaybePromise<KeySet | undefined>;
  /** Called after each fetch. What it throws is logged. */
  remember(set: KeySet): MaybePromise<void>;
}

/** As the issuer publishes it. */
export type KeySet = Readonly<Record<string, unknown>>;

/**
 * The key set of an issuer (JWKS, RFC 7517). It is fetched when it is first needed, every few minutes, and when a token
 * comes whose key is not known; known keys serve on while the issuer is away.
 */
export function remoteKeys({ url, client, clock, log, memory }: RemoteKeysOptions): KeySource {
  let isKnown = false;
  const ask = async (): Promise<readonly VerificationKey[]> => {
    try {
      const { set, keys } = await fetchKeys(await url(), client);
      isKnown = true;
      await remembering(memory, set, log);
      return keys;
    } catch (error) {
      const set = isKnown ? undefined : await memory?.recall();
      const keys = set && keysOfSet(set);
      if (!keys) throw error;
      log.warn("failed to fetch the issuer's signing keys; using the keys stored by a previous active node", { error });
      return keys;
    }
  };
  const kept = new KeptAnswer<readonly VerificationKey[]>({
    clock,
    ask,
    failed: (error) => {
      log.warn("failed to fetch the issuer's signing keys; using the cached keys", { error });
    },
  });
  return { keys: () => kept.get(), newerKeys: () => kept.newer() };
}

/** @throws RequestError `outside-failed` */
async function fetchKeys(
  url: string,
  client: HttpClient,
): Promise<{ readonly set: KeySet; readonly keys: readonly VerificationKey[] }> {
  const set = readJson(await client.send({ url, followsRedirects: true }), url);
  const keys = keysOfSet(set);
  if (!keys) throw new RequestError('outside-failed', `${url}: the response is not a JSON Web Key Set`);
  return { set, keys };
}

/** A login does not fail because of it. */
async function remembering(memory: KeyMemory | undefined, set: KeySet, log: Log): Promise<void> {
  try {
    await memory?.remember(set);
  } catch (error) {
    log.warn("failed to store the issuer's signing keys for the next active node", { error });
  }
}
