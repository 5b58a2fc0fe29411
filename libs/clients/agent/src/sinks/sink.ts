import { accessSync, constants } from 'node:fs';
import { dirname } from 'node:path';
import { ApiClient } from '@coffer/api-client';
import { Backoff, decodeText, parseBase64, parseJsonFile, sleep, specialFileAt } from '@coffer/kernel';
import type { AgentToken } from '../auth/auto-auth.ts';
import type { SinkConfig } from '../config/agent-config.ts';
import { readOrNone, writeWhole } from '../files/write-file.ts';
import type { AgentWorld } from '../world.ts';
import { sealedToken } from './sealed-token.ts';

class SinkError extends Error {
  override readonly name = 'SinkError';
}

function checkFolder(path: string): void {
  try {
    if (!specialFileAt(path)) accessSync(dirname(path), constants.W_OK);
  } catch (error) {
    const { code = 'unknown error' } = error as NodeJS.ErrnoException;
    throw new SinkError(`sink ${path}: expected a writable directory: ${code}`, { cause: error });
  }
}

/** A file with the token of the agent, wrapped and encrypted as its config says. */
export class Sink {
  readonly #config: SinkConfig;
  readonly #world: AgentWorld;
  readonly #client: ApiClient;

  /** @throws SinkError: at the start a missing folder is a mistake, and later it is waited for */
  constructor(config: SinkConfig, world: AgentWorld) {
    checkFolder(config.path);
    this.#config = config;
    this.#world = world;
    this.#client = new ApiClient(world.settings);
  }

  /** Tries until the token is written, or another one is there. Failures are logged. */
  async write(token: AgentToken, signal: AbortSignal): Promise<void> {
    const { log, clock, random } = this.#world;
    const backoff = new Backoff(1000, 30_000, random);
    const { path } = this.#config;
    while (!signal.aborted) {
      try {
        await this.#tryWrite(token);
        log.info('the token was written', { path });
        return;
      } catch (error) {
        const pauseMs = backoff.next();
        log.error('failed to write the token to a sink; retrying', {
          path,
          error,
          pauseSeconds: pauseMs / 1000,
        });
        await sleep(clock, pauseMs, signal).catch(() => undefined);
      }
    }
  }

  async #tryWrite({ text, isWrapped }: AgentToken): Promise<void> {
    const { path, mode, owner, group, wrapTtl, encryption } = this.#config;
    const wrapped = wrapTtl !== undefined && !isWrapped ? await this.#wrapped(text, wrapTtl) : text;
    const sealed = encryption ? await this.#sealed(wrapped, encryption) : wrapped;
    await writeWhole(path, Buffer.from(sealed, 'utf8'), { mode, owner, group, obeysUmask: true });
  }

  async #wrapped(token: string, wrapTtl: string): Promise<string> {
    const answer = await this.#client.send({
      method: 'PUT',
      path: 'sys/wrapping/wrap',
      body: { token },
      token,
      wrapTtl,
    });
    return JSON.stringify(answer?.wrap_info);
  }

  async #sealed(text: string, encryption: NonNullable<SinkConfig['encryption']>): Promise<string> {
    const { keyPath, derivesKey: derives, aad } = encryption;
    const file = await readOrNone(keyPath);
    if (!file) throw new Error(`dh_path: the public key file ${keyPath} does not exist`);
    const parsed = parseJsonFile(decodeText(file, keyPath), keyPath);
    const { curve25519_public_key: key } = Object(parsed) as Readonly<Record<string, unknown>>;
    const publicKey = parseBase64(typeof key === 'string' ? key : '');
    if (publicKey?.length !== 32) throw new Error(`dh_path: ${keyPath} has no curve25519_public_key of 32 bytes`);
    return sealedToken(text, { publicKey, derives, aad }, this.#world.random);
  }
}
