import { isUtf8 } from 'node:buffer';
import { isDeepStrictEqual } from 'node:util';
import { listOf, objectOf, textOf } from '@coffer/cloud-client';
import type { JsonObject } from '@coffer/cloud-client';
import type { CopyHistory, RemoteSecret, SecretWrite, StoreAccess, UncertainWrite, WrittenSecret } from '@coffer/sdk';
import { machineProject } from '@coffer/cloud-client/google';
import { SecretBusy, enabledVersion, isDuring } from '@coffer/secret-store';
import type { GoogleDestination, ListedSecret, ReadableStore } from '@coffer/secret-store';
import {
  OWNER_TAG,
  StoreClient,
  checkTags,
  hasReason,
  listedSecret,
  rejectionAfterWrite,
  tagsAfter,
  undoIfRejected,
  withBackoff,
} from '@coffer/secret-store/client';
import type { StoreRequest, Tags } from '@coffer/secret-store/client';
import { SERVICE, TAGS, accountOf, checkedProject, endpointOf } from './google-settings.ts';
import { checkReplication, replicationOf } from './replication.ts';
import type { Replication } from './replication.ts';

/** An annotation: the owner, and the numbers of the versions that it wrote. No other version is ever destroyed. */
const WRITTEN = 'coffer-sync-versions';
/** Sync has no permission to list versions, so each takes a read. */
const VERSION_READS_MAX = 100;
const UNLISTED_VERSIONS_MAX = 20;

type Writer = Pick<SecretWrite, 'owner' | 'history'>;
type Added = readonly [secret: JsonObject, version: JsonObject];

const numberOf = (version: string): number => Number(version.split('@')[0]);
const createdMsOf = (version: string): number => Date.parse(enabledVersion(version).split('@')[1] ?? '');
const isRecorded = (version: string, { versions, uncertainWrites }: CopyHistory): boolean =>
  versions.includes(enabledVersion(version)) || uncertainWrites.some((write) => isDuring(write, createdMsOf(version)));

function listedIn(secret: JsonObject, owner: string): number[] {
  const [writer, ...numbers] = textOf(objectOf(secret.annotations)[WRITTEN]).split(' ');
  return writer === owner ? numbers.map(Number) : [];
}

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
  readonly #client: StoreClient;
  #project: string | undefined;

  constructor(settings: GoogleDestination, access: StoreAccess) {
    checkTags(TAGS, settings.custom_tags);
    const { credentials, project } = accountOf(settings, access);
    this.#replication = replicationOf(settings);
    this.#project = project;
    this.#client = new StoreClient(SERVICE, credentials, access);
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
    const [secret, added] = await (existing ? this.#update(name, write, signal) : this.#create(name, write, signal));
    const written = { version: this.#versionOf(added), owner: write.owner };
    return rejectionAfterWrite(written, this.#destroySuperseded(secret, write, written.version, signal));
  }

  async finish(name: string, write: Writer, version: string, signal: AbortSignal): Promise<void> {
    await this.#destroySuperseded(await this.#read(`/${name}`, signal), write, version, signal);
  }

  isResultOf(_name: string, version: string, write: UncertainWrite): Promise<boolean> {
    return Promise.resolve(isDuring(write, createdMsOf(version)));
  }

  async isShared(name: string, version: string, history: CopyHistory, signal: AbortSignal): Promise<boolean> {
    const latest = numberOf(version);
    if (history.isAdopted) return true;
    if (latest === history.writeCount && !history.wasEdited) return false;
    if (latest > VERSION_READS_MAX) return true;
    const listed = listedIn(await this.#read(`/${name}`, signal), history.owner);
    for (let number = 1; number <= latest; number++) {
      if (listed.includes(number)) continue;
      const found = await this.#read(`/${name}/versions/${String(number)}`, signal);
      if (found.state !== 'DESTROYED' && !isRecorded(this.#versionOf(found), history)) return true;
    }
    return false;
  }

  /** Destroys them, as it does superseded versions. Disabling would need another permission. */
  async disable(name: string, version: string, history: CopyHistory, signal: AbortSignal): Promise<void> {
    const secret = await this.#read(`/${name}`, signal);
    for (const number of await this.#ownVersions(secret, { owner: history.owner, history }, version, signal))
      await this.#destroy(name, number, signal);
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

  async #create(name: string, write: SecretWrite, signal: AbortSignal): Promise<Added> {
    const replication = this.#replication ?? { automatic: {} };
    const body = { replication, labels: tagsAfter(TAGS, write) };
    const secret = await this.#send(`?secretId=${name}`, signal, { method: 'POST', body });
    return [secret, await this.#addVersion(name, write, signal)];
  }

  async #update(name: string, write: SecretWrite, signal: AbortSignal): Promise<Added> {
    const secret = await this.#read(`/${name}`, signal);
    checkReplication(this.#replication, objectOf(secret.replication));
    const before = labelsOf(secret);
    const labels = tagsAfter(TAGS, write, before);
    const labeled = isDeepStrictEqual(labels, before) ? secret : await this.#patch(secret, { labels }, signal);
    const added = await undoIfRejected(this.#addVersion(name, write, signal), async () => {
      if (before[OWNER_TAG] !== write.owner) await this.#patch(labeled, { labels: before }, signal);
    });
    return [labeled, added];
  }

  #addVersion(name: string, { value }: SecretWrite, signal: AbortSignal): Promise<JsonObject> {
    const data = Buffer.from(value).toString('base64');
    return this.#send(`/${name}:addVersion`, signal, { method: 'POST', body: { payload: { data } }, secret: data });
  }

  /** The numbers of the owner's versions that may still be readable, in ascending order. */
  async #ownVersions(
    secret: JsonObject,
    { owner, history }: Writer,
    current: string,
    signal: AbortSignal,
  ): Promise<number[]> {
    const [listed, latest] = [listedIn(secret, owner), numberOf(current)];
    const own = new Set([...listed, latest]);
    if (history) {
      // A write that was cut short has not listed its version.
      const length = history.uncertainWrites.length > 0 ? UNLISTED_VERSIONS_MAX : 0;
      const recent = Array.from({ length }, (_, index) => latest - index - 1);
      for (const number of new Set([...history.versions.map(numberOf), ...recent])) {
        if (number <= Math.max(0, ...listed) || number >= latest) continue;
        const found = await this.#read(`/${this.#idOf(secret)}/versions/${String(number)}`, signal);
        if (isRecorded(this.#versionOf(found), history)) own.add(number);
      }
    }
    return [...own].sort((a, b) => a - b);
  }

  /** Old versions stay readable, and are billed. Those that cannot be destroyed now stay listed. */
  async #destroySuperseded(secret: JsonObject, writer: Writer, current: string, signal: AbortSignal): Promise<void> {
    const [{ owner }, before] = [writer, objectOf(secret.annotations)];
    const left = new Set(await this.#ownVersions(secret, writer, current, signal));
    try {
      for (const number of [...left].filter((each) => each < numberOf(current))) {
        await this.#destroy(this.#idOf(secret), number, signal);
        left.delete(number);
      }
    } finally {
      await this.#patch(secret, { annotations: { ...before, [WRITTEN]: [owner, ...left].join(' ') } }, signal);
    }
  }

  async #destroy(name: string, number: number, signal: AbortSignal): Promise<void> {
    const path = `/${name}/versions/${String(number)}:destroy`;
    await this.#send(path, signal, { method: 'POST', body: {} }).catch(ignoreAbsent);
  }

  /** For what is known to exist. */
  async #read(path: string, signal: AbortSignal): Promise<JsonObject> {
    const found = await this.#send(path, signal).catch(ignoreAbsent);
    if (!found) throw new SecretBusy(`${SERVICE} does not show the last write yet`);
    return found;
  }

  #patch(secret: JsonObject, changes: JsonObject, signal: AbortSignal): Promise<JsonObject> {
    const path = `/${this.#idOf(secret)}?updateMask=${Object.keys(changes).join()}`;
    return this.#send(path, signal, { method: 'PATCH', body: { ...changes, etag: secret.etag } }).catch(
      (error: unknown) => {
        const { message } = error as Error;
        throw hasReason(error, 'FAILED_PRECONDITION', 'ABORTED') && /etag/i.test(message)
          ? new SecretBusy(message)
          : error;
      },
    );
  }

  /** Numbers begin at 1 again when a secret is created again. */
  #versionOf(version: JsonObject): string {
    const state = version.state === 'ENABLED' ? '' : ' disabled';
    return `${this.#idOf(version)}@${this.#client.text(version, 'createTime')}${state}`;
  }

  #idOf(resource: JsonObject): string {
    return this.#client.text(resource, 'name').split('/').at(-1) ?? '';
  }

  async #send(path: string, signal: AbortSignal, request?: StoreRequest): Promise<JsonObject> {
    this.#project ??= checkedProject(await machineProject('project_id', process.env, signal));
    return this.#client.send(`${this.#url}/v1/projects/${this.#project}/secrets${path}`, signal, request);
  }
}
