import { isUtf8 } from 'node:buffer';
import { isDeepStrictEqual } from 'node:util';
import { listOf, objectOf, textOf } from '@coffer/cloud-client';
import type { JsonObject } from '@coffer/cloud-client';
import type { RemoteSecret, SecretWrite, StoreAccess, WrittenSecret } from '@coffer/sdk';
import type { GoogleDestination, ListedSecret, ReadableStore } from '@coffer/secret-store';
import {
  OWNER_TAG,
  RestClient,
  checkTags,
  hasReason,
  listedSecret,
  rejectionAfterWrite,
  tagsAfter,
  undoIfRejected,
  withBackoff,
} from '@coffer/secret-store/client';
import type { RestRequest, Tags } from '@coffer/secret-store/client';
import { SERVICE, TAGS, accountOf, endpointOf, machineProject } from './google-settings.ts';
import { checkReplication, replicationOf } from './replication.ts';
import type { Replication } from './replication.ts';

/** An annotation: the owner, and the numbers of the versions that it wrote. No other version is ever destroyed. */
const WRITTEN = 'coffer-sync-versions';

const labelsOf = (secret: JsonObject): Tags => objectOf(secret.labels) as Tags;

/** For `catch`. A missing project and an unusable KMS key have the same codes, so the message decides. */
function ignoreAbsent(error: unknown): undefined {
  const { message } = error as Error;
  if (hasReason(error, 'NOT_FOUND') && message.includes('/secrets/')) return;
  if (
    hasReason(error, 'FAILED_PRECONDITION') &&
    /DISABLED|DESTROYED|destruction/.test(message) &&
    !/KMS|cryptoKeys/.test(message)
  )
    return;
  throw error;
}

/** @throws RequestError `bad-request` that names an invalid or missing field */
export const googleStore = (settings: GoogleDestination, access: StoreAccess): ReadableStore =>
  new GoogleStore(settings, access);

class GoogleStore implements ReadableStore {
  readonly #url = endpointOf('secretmanager');
  readonly #replication: Replication | undefined;
  readonly #client: RestClient;
  #project: string | undefined;

  constructor(settings: GoogleDestination, access: StoreAccess) {
    checkTags(TAGS, settings.custom_tags);
    const { credentials, project } = accountOf(settings, access);
    this.#replication = replicationOf(settings);
    this.#project = project;
    this.#client = new RestClient(SERVICE, credentials, access);
  }

  async describe(name: string, signal: AbortSignal): Promise<RemoteSecret | undefined> {
    const secret = await this.#send(`/${name}`, signal).catch(ignoreAbsent);
    if (!secret) return undefined;
    const latest = await this.#send(`/${name}/versions/latest`, signal).catch(ignoreAbsent);
    const version = latest ? this.#versionOf(latest) : '';
    return { version, owner: labelsOf(secret)[OWNER_TAG] };
  }

  async put(
    name: string,
    write: SecretWrite,
    existing: RemoteSecret | undefined,
    signal: AbortSignal,
  ): Promise<WrittenSecret> {
    const added = await (existing ? this.#update(name, write, signal) : this.#create(name, write, signal));
    const cleanup = this.#destroySuperseded(name, write.owner, this.#idOf(added), signal);
    const rejection = await rejectionAfterWrite(cleanup);
    return { version: this.#versionOf(added), owner: write.owner, ...rejection };
  }

  async remove(name: string, signal: AbortSignal): Promise<void> {
    await this.#send(`/${name}`, signal, { method: 'DELETE' }).catch(ignoreAbsent);
  }

  async *list(signal: AbortSignal): AsyncIterable<ListedSecret> {
    let token = '';
    do {
      const query = `?pageSize=100&pageToken=${encodeURIComponent(token)}`;
      const page = await withBackoff(signal, () => this.#send(query, signal));
      for (const secret of listOf(page.secrets).map(objectOf))
        yield listedSecret(TAGS, this.#idOf(secret), labelsOf(secret));
      token = textOf(page.nextPageToken);
    } while (token !== '');
  }

  async get(name: string, signal: AbortSignal): Promise<string | Uint8Array | undefined> {
    const version = await withBackoff(signal, () =>
      this.#send(`/${name}/versions/latest:access`, signal).catch(ignoreAbsent),
    );
    const bytes = version && Buffer.from(this.#client.text(objectOf(version.payload), 'data'), 'base64');
    return bytes && isUtf8(bytes) ? bytes.toString() : bytes;
  }

  close(): void {
    this.#client.close();
  }

  async #create(name: string, write: SecretWrite, signal: AbortSignal): Promise<JsonObject> {
    const replication = this.#replication ?? { automatic: {} };
    const body = { replication, labels: tagsAfter(TAGS, write) };
    await this.#send(`?secretId=${name}`, signal, { method: 'POST', body });
    return this.#addVersion(name, write, signal);
  }

  async #update(name: string, write: SecretWrite, signal: AbortSignal): Promise<JsonObject> {
    const secret = await this.#send(`/${name}`, signal);
    checkReplication(this.#replication, objectOf(secret.replication));
    const before = labelsOf(secret);
    const labels = tagsAfter(TAGS, write, before);
    const labeled = isDeepStrictEqual(labels, before) ? secret : await this.#patch(secret, { labels }, signal);
    return undoIfRejected(this.#addVersion(name, write, signal), async () => {
      if (before[OWNER_TAG] !== write.owner) await this.#patch(labeled, { labels: before }, signal);
    });
  }

  #addVersion(name: string, { value }: SecretWrite, signal: AbortSignal): Promise<JsonObject> {
    const data = Buffer.from(value).toString('base64');
    return this.#send(`/${name}:addVersion`, signal, { method: 'POST', body: { payload: { data } }, secret: data });
  }

  /** Old versions stay readable, and are billed. Those that cannot be destroyed now stay listed for the next write. */
  async #destroySuperseded(name: string, owner: string, current: string, signal: AbortSignal): Promise<void> {
    const secret = await this.#send(`/${name}`, signal);
    const before = objectOf(secret.annotations);
    const [writer, ...versions] = textOf(before[WRITTEN]).split(' ');
    const left = new Set([...(writer === owner ? versions : []), current].map(Number));
    try {
      for (const version of [...left].filter((each) => each < Number(current))) {
        const path = `/${name}/versions/${String(version)}:destroy`;
        await this.#send(path, signal, { method: 'POST', body: {} }).catch(ignoreAbsent);
        left.delete(version);
      }
    } finally {
      await this.#patch(secret, { annotations: { ...before, [WRITTEN]: [owner, ...left].join(' ') } }, signal);
    }
  }

  #patch(secret: JsonObject, changes: JsonObject, signal: AbortSignal): Promise<JsonObject> {
    const path = `/${this.#idOf(secret)}?updateMask=${Object.keys(changes).join()}`;
    return this.#send(path, signal, { method: 'PATCH', body: { ...changes, etag: secret.etag } });
  }

  /** Numbers begin at 1 again when a secret is created again. */
  #versionOf(version: JsonObject): string {
    const state = version.state === 'ENABLED' ? '' : ' disabled';
    return `${this.#idOf(version)}@${this.#client.text(version, 'createTime')}${state}`;
  }

  #idOf(resource: JsonObject): string {
    return this.#client.text(resource, 'name').split('/').at(-1) ?? '';
  }

  async #send(path: string, signal: AbortSignal, request?: RestRequest): Promise<JsonObject> {
    this.#project ??= await machineProject(signal);
    return this.#client.send(`${this.#url}/v1/projects/${this.#project}/secrets${path}`, signal, request);
  }
}
