import { listOf, objectOf, textOf } from '@coffer/cloud-client';
import type { JsonObject } from '@coffer/cloud-client';
import type { CopyHistory, RemoteSecret, SecretWrite, StoreAccess, UncertainWrite } from '@coffer/sdk';
import { SecretBusy, enabledVersion, isDuring } from '@coffer/secret-store';
import type { AzureDestination, ListedSecret, ReadableStore } from '@coffer/secret-store';
import {
  OWNER_TAG,
  StoreClient,
  checkTags,
  hasReason,
  ignoring,
  listedSecret,
  tagsAfter,
  whileBusy,
  withBackoff,
} from '@coffer/secret-store/client';
import type { StoreRequest, Tags } from '@coffer/secret-store/client';
import { SERVICE, TAGS, credentialsOf, vaultUrl } from './azure-settings.ts';

const QUERY = '?api-version=7.4';
const NOT_FOUND = 'SecretNotFound';
const DISABLED = 'SecretDisabled';
const CONFLICT = 409;

const tagsOf = (secret: JsonObject | undefined): Tags => objectOf(secret?.tags) as Tags;
const createdOf = (secret: JsonObject): number => Number(objectOf(secret.attributes).created);
const isDisabled = (secret: JsonObject): boolean => objectOf(secret.attributes).enabled === false;
const isFrom = (write: UncertainWrite, secret: JsonObject): boolean =>
  OWNER_TAG in tagsOf(secret) && isDuring(write, createdOf(secret) * 1000, 1000);

/** A deletion or recovery takes some seconds, during which the secret is neither found nor writable. */
function retryIfBusy(error: unknown): never {
  if (!hasReason(error, CONFLICT)) throw error;
  throw new SecretBusy((error as Error).message);
}

/** @throws RequestError `bad-request` that names an invalid or missing field */
export const azureStore = (settings: AzureDestination, access: StoreAccess): ReadableStore =>
  new AzureStore(settings, access);

class AzureStore implements ReadableStore {
  readonly #url: string;
  readonly #client: StoreClient;

  constructor(settings: AzureDestination, access: StoreAccess) {
    checkTags(TAGS, settings.custom_tags);
    this.#url = vaultUrl(settings);
    this.#client = new StoreClient(SERVICE, credentialsOf(settings, access), access);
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
    const written = isDeleted ? whileBusy(signal, () => set().catch(retryIfBusy)) : set().catch(retryIfBusy);
    return this.#remote(await written, false);
  }

  async isResultOf(name: string, version: string, write: UncertainWrite, signal: AbortSignal): Promise<boolean> {
    const secret = await this.#current(name, signal);
    return secret !== undefined && this.#idOf(secret) === version && isFrom(write, secret);
  }

  async isShared(name: string, version: string, history: CopyHistory, signal: AbortSignal): Promise<boolean> {
    if (history.isAdopted) return true;
    const versions = await this.#versions(name, version, signal);
    return this.#own(versions, history).length < versions.length;
  }

  async disable(name: string, version: string, history: CopyHistory, signal: AbortSignal): Promise<void> {
    const own = this.#own(await this.#versions(name, version, signal), history);
    const ids = own.filter((each) => !isDisabled(each)).map((each) => this.#idOf(each));
    for (const id of ids.sort((a, b) => Number(a === version) - Number(b === version)))
      await this.#send(`secrets/${name}/${id}`, signal, { method: 'PATCH', body: { attributes: { enabled: false } } });
  }

  async remove(name: string, signal: AbortSignal): Promise<void> {
    const request = this.#send(`secrets/${name}`, signal, { method: 'DELETE' });
    await request.catch(ignoring(NOT_FOUND, 'ObjectIsBeingDeleted')).catch(retryIfBusy);
  }

  async *list(signal: AbortSignal): AsyncIterable<ListedSecret> {
    for await (const secret of this.#items('secrets', signal, withBackoff))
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

  async #versions(name: string, current: string, signal: AbortSignal): Promise<JsonObject[]> {
    const versions = await Array.fromAsync(this.#items(`secrets/${name}/versions`, signal)).catch(ignoring(NOT_FOUND));
    if (versions?.some((each) => this.#idOf(each) === enabledVersion(current))) return versions;
    throw new SecretBusy(`${SERVICE} does not show the last write yet`);
  }

  /** Someone who adds a version may copy the tags, so these count only where nothing points to that. */
  #own(versions: readonly JsonObject[], history: CopyHistory): JsonObject[] {
    const { owner, uncertainWrites, writeCount = Infinity } = history;
    const trustsTags = !history.wasEdited && versions.length <= writeCount;
    // A recovered secret has versions by earlier associations of the destination.
    const prefix = history.isAdopted ? owner : owner.replace(/-.*/, '-');
    return versions.filter(
      (each) =>
        history.versions.includes(this.#idOf(each)) ||
        uncertainWrites.some((write) => isFrom(write, each)) ||
        (trustsTags && tagsOf(each)[OWNER_TAG]?.startsWith(prefix)),
    );
  }

  /** Waits until the recovery is done: before that, it could not be undone after a rejected write. */
  async #recover(name: string, signal: AbortSignal): Promise<JsonObject> {
    await this.#send(`deletedsecrets/${name}/recover`, signal, { method: 'POST' })
      .catch(ignoring(NOT_FOUND))
      .catch(retryIfBusy);
    return whileBusy(signal, async () => {
      const secret = await this.#current(name, signal);
      if (!secret) throw new SecretBusy(`${SERVICE} is still recovering the secret`);
      return secret;
    });
  }

  async #current(name: string, signal: AbortSignal): Promise<JsonObject | undefined> {
    try {
      return await this.#send(`secrets/${name}`, signal).catch(ignoring(NOT_FOUND));
    } catch (error) {
      if (!hasReason(error, DISABLED)) throw error;
      const versions = await Array.fromAsync(this.#items(`secrets/${name}/versions`, signal));
      const latest = versions
        .filter(isDisabled)
        .sort((a, b) => createdOf(a) - createdOf(b))
        .at(-1);
      if (!latest) throw error;
      return latest;
    }
  }

  /** Takes only the query of each `nextLink`, so that the token goes to no other host. */
  async *#items(path: string, signal: AbortSignal, retry?: typeof withBackoff): AsyncIterable<JsonObject> {
    for (let query = QUERY; query !== '';) {
      const url = `${this.#url}/${path}${query}`;
      const read = (): Promise<JsonObject> => this.#client.send(url, signal);
      const page = await (retry ? retry(signal, read) : read());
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

  #send(path: string, signal: AbortSignal, request?: StoreRequest): Promise<JsonObject> {
    return this.#client.send(`${this.#url}/${path}${QUERY}`, signal, request);
  }
}
