import sodium from 'libsodium-wrappers';
import type { JsonObject } from '@coffer/cloud-client';
import { RequestError, badRequest, rejectInFipsMode } from '@coffer/sdk';
import type { RemoteSecret, SecretStore, SecretWrite, StoreAccess, UncertainWrite, WrittenSecret } from '@coffer/sdk';
import { isDuring } from '@coffer/secret-store';
import type { GithubDestination } from '@coffer/secret-store';
import { StoreClient, afterWrite, ignoring } from '@coffer/secret-store/client';
import { SERVICE, apiUrl, credentialsOf, secretsPath } from './github-settings.ts';
import { estimatedSecret, secretAt, updatedMsOf } from './timestamps.ts';

/** The redirects are for a repository that was renamed or transferred. */
const ignoreMissing = ignoring(404, 301, 307);

/** @throws RequestError `bad-request` that names an invalid or missing field */
export const githubStore = (settings: GithubDestination, access: StoreAccess): SecretStore =>
  new GithubStore(settings, access);

class GithubStore implements SecretStore {
  readonly #settings: GithubDestination;
  readonly #url: string;
  readonly #client: StoreClient;
  readonly #repositoryIds = new Map<string, unknown>();

  constructor(settings: GithubDestination, access: StoreAccess) {
    rejectInFipsMode('sync to GitHub (X25519 and XSalsa20)', 'let workflows log in with the JWT auth method');
    this.#settings = settings;
    this.#url = `${apiUrl(settings)}/${secretsPath(settings)}`;
    this.#client = new StoreClient(SERVICE, credentialsOf(settings, access), access);
  }

  async describe(name: string, signal: AbortSignal): Promise<RemoteSecret | undefined> {
    const secret = await this.#ifPresent('GET', name, signal);
    return secret && this.#remote(secret);
  }

  async put(
    name: string,
    { value }: SecretWrite,
    existing: RemoteSecret | undefined,
    signal: AbortSignal,
  ): Promise<WrittenSecret> {
    const key = await this.#publicKey(signal);
    const encrypted = await seal(value, this.#client.text(key, 'key'));
    const body = { encrypted_value: encrypted, key_id: key.key_id, ...(await this.#visibility(signal)) };
    const [url, fromMs] = [`${this.#url}/${name}`, this.#client.storeTimeMs];
    await this.#client.send(url, signal, { method: 'PUT', body });
    const atMs = this.#client.storeTimeMs;
    const estimate = (): WrittenSecret => estimatedSecret(existing, { fromMs, atMs, toMs: this.#client.storeTimeMs });
    const found = await afterWrite(estimate(), this.#client.send(url, signal).catch(ignoreMissing));
    const remote = found && this.#remote(found);
    if (!remote) return estimate();
    const isNew = updatedMsOf(remote.version) >= (remote.version === existing?.version ? atMs : fromMs);
    return isNew ? remote : estimate();
  }

  isResultOf(_name: string, version: string, write: UncertainWrite): Promise<boolean> {
    return Promise.resolve(isDuring(write, updatedMsOf(version), 1000));
  }

  async remove(name: string, signal: AbortSignal): Promise<void> {
    await this.#ifPresent('DELETE', name, signal);
  }

  close(): void {
    this.#client.close();
  }

  /** GitHub also responds with 404 where access is missing. The public key needs the same access. */
  async #ifPresent(method: string, name: string, signal: AbortSignal): Promise<JsonObject | undefined> {
    const response = await this.#client.send(`${this.#url}/${name}`, signal, { method }).catch(ignoreMissing);
    if (!response) await this.#publicKey(signal);
    return response;
  }

  #publicKey(signal: AbortSignal): Promise<JsonObject> {
    const fields = this.#settings.organization_name
      ? 'organization_name'
      : 'repository_owner, repository_name, environment_name';
    return this.#read(`${this.#url}/public-key`, fields, signal);
  }

  async #visibility(signal: AbortSignal): Promise<JsonObject> {
    const { organization_visibility: visibility, selected_repository_names: names } = this.#settings;
    const url = `${apiUrl(this.#settings)}/repos/${this.#settings.organization_name ?? ''}`;
    const ids = this.#repositoryIds;
    for (const name of names ?? [])
      if (!ids.has(name)) ids.set(name, (await this.#read(`${url}/${name}`, 'selected_repository_names', signal)).id);
    return { visibility, selected_repository_ids: names && [...ids.values()] };
  }

  async #read(url: string, fields: string, signal: AbortSignal): Promise<JsonObject> {
    const response = await this.#client.send(url, signal).catch(ignoreMissing);
    if (!response) throw badRequest(`${url} was not found: check ${fields} and the permissions of the credentials`);
    return response;
  }

  #remote(secret: JsonObject): RemoteSecret {
    return secretAt(this.#client.text(secret, 'created_at'), this.#client.text(secret, 'updated_at'));
  }
}

async function seal(value: string, publicKey: string): Promise<string> {
  await sodium.ready;
  try {
    return Buffer.from(sodium.crypto_box_seal(value, Buffer.from(publicKey, 'base64'))).toString('base64');
  } catch (cause) {
    throw new RequestError('outside-failed', 'GitHub returned an invalid public key', { cause });
  }
}
