import { listOf, objectOf, textOf } from '@coffer/cloud-client';
import type { JsonObject } from '@coffer/cloud-client';
import { RequestError } from '@coffer/sdk';
import type { RemoteSecret, SecretWrite, StoreAccess } from '@coffer/sdk';
import type { AzureDestination, ListedSecret, ReadableStore } from '@coffer/secret-store';
import {
  OWNER_TAG,
  RestClient,
  checkTags,
  hasReason,
  ignoring,
  listedSecret,
  tagsAfter,
  withBackoff,
} from '@coffer/secret-store/client';
import type { RestRequest, Tags } from '@coffer/secret-store/client';
import { SERVICE, TAGS, credentialsOf, vaultUrl } from './azure-settings.ts';

const QUERY = '?api-version=7.4';
const NOT_FOUND = 'SecretNotFound';
const DISABLED = 'SecretDisabled';
const CONFLICT = 409;

const tagsOf = (secret: JsonObject | undefined): Tags => objectOf(secret?.tags) as Tags;
const createdOf = (secret: JsonObject): number => Number(objectOf(secret.attributes).created);
const isDisabled = (secret: JsonObject): boolean => objectOf(secret.attributes).enabled === false;

/** A deletion or recovery takes some seconds, during which the secret is neither found nor writable. */
function retryIfBusy(error: unknown): never {
  if (!hasReason(error, CONFLICT)) throw error;
  throw new RequestError('quota-exceeded', `${(error as Error).message}: retry later`, { retryAfterSeconds: 2 });
}

/** @throws RequestError `bad-request` that names an invalid or missing field */
export const azureStore = (settings: AzureDestination, access: StoreAccess): ReadableStore =>
  new AzureStore(settings, access);

class AzureStore implements ReadableStore {
  readonly #url: string;
  readonly #client: RestClient;

  constructor(settings: AzureDestination, access: StoreAccess) {
    checkTags(TAGS, settings.custom_tags);
    this.#url = vaultUrl(settings);
    this.#client = new RestClient(SERVICE, credentialsOf(settings, access), access);
  }

  async describe(name: string, signal: AbortSignal): Promise<RemoteSecret | undefined> {
    const current = await this.#current(name, signal);
    const secret = current ?? (await this.#send(`deletedsecrets/${name}`, signal).catch(ignoring(NOT_FOUND)));
    return secret && this.#remote(secret, !current);
  }

  async put(
    name: string,
    write: SecretWrite,
    existing: RemoteSecret | undefined,
    signal: AbortSignal,
  ): Promise<RemoteSecret> {
    const isDeleted = existing?.isDeleted ?? false;
    // Each version has tags of its own, so those of others have to be copied.
    const before = isDeleted ? await this.#recover(name, signal) : existing && (await this.#current(name, signal));
    const body = { value: write.value, tags: tagsAfter(TAGS, write, tagsOf(before)) };
    const set = () => this.#send(`secrets/${name}`, signal, { method: 'PUT', body, secret: write.value });
    const isRecovering = (error: Error): boolean => isDeleted && hasReason(error, CONFLICT);
    return this.#remote(await withBackoff(signal, set, isRecovering).catch(retryIfBusy), false);
  }

  async remove(name: string, signal: AbortSignal): Promise<void> {
    const request = this.#send(`secrets/${name}`, signal, { method: 'DELETE' });
    await request.catch(ignoring(NOT_FOUND, 'ObjectIsBeingDeleted')).catch(retryIfBusy);
  }

  async *list(signal: AbortSignal): AsyncIterable<ListedSecret> {
    for await (const secret of this.#items('secrets', signal))
      yield listedSecret(TAGS, this.#idOf(secret), tagsOf(secret));
  }

  async get(name: string, signal: AbortSignal): Promise<string | undefined> {
    const secret = await withBackoff(signal, () =>
      this.#send(`secrets/${name}`, signal).catch(ignoring(NOT_FOUND, DISABLED)),
    );
    return secret && (secret.value === '' ? '' : this.#client.text(secret, 'value'));
  }

  close(): void {
    this.#client.close();
  }

  /** Waits until the recovery is done: before that, it could not be undone after a rejected write. */
  async #recover(name: string, signal: AbortSignal): Promise<JsonObject> {
    await this.#send(`deletedsecrets/${name}/recover`, signal, { method: 'POST' }).catch(retryIfBusy);
    return withBackoff(signal, async () => {
      const secret = await this.#current(name, signal);
      if (!secret) throw new RequestError('quota-exceeded', `${SERVICE} is still recovering the secret: retry later`);
      return secret;
    });
  }

  async #current(name: string, signal: AbortSignal): Promise<JsonObject | undefined> {
    try {
      return await this.#send(`secrets/${name}`, signal).catch(ignoring(NOT_FOUND));
    } catch (error) {
      if (!hasReason(error, DISABLED)) throw error;
      const versions = await Array.fromAsync(this.#items(`secrets/${name}/versions`, signal));
      const [latest] = versions.filter(isDisabled).sort((a, b) => createdOf(b) - createdOf(a));
      if (!latest) throw error;
      return latest;
    }
  }

  /** Takes only the query of each `nextLink`, so that the token goes to no other host. */
  async *#items(path: string, signal: AbortSignal): AsyncIterable<JsonObject> {
    for (let query = QUERY; query !== '';) {
      const url = `${this.#url}/${path}${query}`;
      const page = await withBackoff(signal, () => this.#client.send(url, signal));
      yield* listOf(page.value).map(objectOf);
      query = page.nextLink ? new URL(textOf(page.nextLink), url).search : '';
    }
  }

  #remote(secret: JsonObject, isDeleted: boolean): RemoteSecret {
    const version = this.#idOf(secret) + (isDisabled(secret) ? ' disabled' : '');
    return { version, owner: tagsOf(secret)[OWNER_TAG], isDeleted };
  }

  /** The version, or in the list of secrets the name. */
  #idOf(secret: JsonObject): string {
    return this.#client.text(secret, 'id').split('/').at(-1) ?? '';
  }

  #send(path: string, signal: AbortSignal, request?: RestRequest): Promise<JsonObject> {
    return this.#client.send(`${this.#url}/${path}${QUERY}`, signal, request);
  }
}
