import { SecretsManager } from '@aws-sdk/client-secrets-manager';
import type {
  DescribeSecretResponse,
  ReplicaRegionType,
  ReplicationStatusType,
  Tag,
} from '@aws-sdk/client-secrets-manager';
import { RequestError, badRequest } from '@coffer/sdk';
import type { RemoteSecret, SecretWrite, StoreAccess, WrittenSecret } from '@coffer/sdk';
import type { AwsDestination, ListedSecret, ReadableStore } from '@coffer/secret-store';
import {
  OWNER_TAG,
  afterWrite,
  checkTags,
  ignoring,
  listedSecret,
  rejectionAfterWrite,
  tagsAfter,
  undoIfRejected,
  withBackoff,
} from '@coffer/secret-store/client';
import type { Tags } from '@coffer/secret-store/client';
import { storeError } from './aws-errors.ts';
import { TAGS, clientSettings } from './aws-settings.ts';

const NOT_FOUND = 'ResourceNotFoundException';

const tagList = (tags: Tags): Tag[] => Object.entries(tags).map(([Key, Value]) => ({ Key, Value }));
const tagMap = (tags: Tag[] = []): Tags => Object.fromEntries(tags.map(({ Key = '', Value = '' }) => [Key, Value]));
const hasFailed = ({ Status }: ReplicationStatusType): boolean => Status === 'Failed';

const call = <T>(request: Promise<T>, value?: string): Promise<T> =>
  request.catch((error: unknown) => {
    throw storeError(error, value);
  });

/** @throws RequestError `bad-request` that names an invalid or missing field */
export const awsStore = (settings: AwsDestination, access: StoreAccess): ReadableStore =>
  new AwsStore(settings, access);

class AwsStore implements ReadableStore {
  readonly #aws: SecretsManager;
  readonly #key: string | undefined;
  readonly #replicas: ReplicaRegionType[];

  constructor(settings: AwsDestination, access: StoreAccess) {
    checkTags(TAGS, settings.custom_tags);
    this.#aws = new SecretsManager(clientSettings(settings, access));
    this.#key = settings.kms_key_id;
    const replicas = Object.entries(settings.replica_regions ?? {});
    this.#replicas = replicas.map(([Region, key]) => ({ Region, KmsKeyId: key || undefined }));
  }

  async describe(name: string, signal: AbortSignal): Promise<RemoteSecret | undefined> {
    const secret = await this.#find(name, signal);
    if (!secret) return undefined;
    const current = Object.entries(secret.VersionIdsToStages ?? {}).find(([, stages]) => stages.includes('AWSCURRENT'));
    return { version: current?.[0] ?? '', owner: tagMap(secret.Tags)[OWNER_TAG], isDeleted: !!secret.DeletedDate };
  }

  async put(
    name: string,
    write: SecretWrite,
    existing: RemoteSecret | undefined,
    signal: AbortSignal,
  ): Promise<WrittenSecret> {
    const version = await (existing ? this.#update(name, write, existing, signal) : this.#create(name, write, signal));
    if (!version) throw new RequestError('outside-failed', 'AWS Secrets Manager: the response has no VersionId');
    const rejection = this.#replicas.length > 0 && (await rejectionAfterWrite(this.#replicate(name, signal)));
    return { version, owner: write.owner, isDeleted: false, ...rejection };
  }

  async remove(SecretId: string, abortSignal: AbortSignal): Promise<void> {
    const secret = await this.#find(SecretId, abortSignal);
    if (!secret || secret.DeletedDate) return;
    // AWS deletes no secret that has replicas.
    const RemoveReplicaRegions = (secret.ReplicationStatus ?? []).flatMap(({ Region }) => Region ?? []);
    if (RemoveReplicaRegions.length > 0)
      await call(this.#aws.removeRegionsFromReplication({ SecretId, RemoveReplicaRegions }, { abortSignal }));
    await call(this.#aws.deleteSecret({ SecretId }, { abortSignal })).catch(ignoring(NOT_FOUND));
  }

  async *list(abortSignal: AbortSignal): AsyncIterable<ListedSecret> {
    let NextToken: string | undefined;
    do {
      const input = { MaxResults: 100, NextToken };
      const page = await withBackoff(abortSignal, () => call(this.#aws.listSecrets(input, { abortSignal })));
      for (const { Name = '', Tags } of page.SecretList ?? []) yield listedSecret(TAGS, Name, tagMap(Tags));
      ({ NextToken } = page);
    } while (NextToken);
  }

  async get(SecretId: string, abortSignal: AbortSignal): Promise<string | Uint8Array | undefined> {
    try {
      const value = await withBackoff(abortSignal, () => call(this.#aws.getSecretValue({ SecretId }, { abortSignal })));
      return value.SecretString ?? value.SecretBinary;
    } catch (error) {
      return /marked (for deletion|deleted)/.test((error as Error).message) ? undefined : ignoring(NOT_FOUND)(error);
    }
  }

  close(): void {
    this.#aws.destroy();
  }

  #find(SecretId: string, abortSignal: AbortSignal): Promise<DescribeSecretResponse | undefined> {
    return call(this.#aws.describeSecret({ SecretId }, { abortSignal })).catch(ignoring(NOT_FOUND));
  }

  async #create(Name: string, write: SecretWrite, abortSignal: AbortSignal): Promise<string | undefined> {
    const input = { Name, SecretString: write.value, KmsKeyId: this.#key, Tags: tagList(tagsAfter(TAGS, write)) };
    return (await call(this.#aws.createSecret(input, { abortSignal }), write.value)).VersionId;
  }

  async #update(
    SecretId: string,
    write: SecretWrite,
    { owner, isDeleted }: RemoteSecret,
    abortSignal: AbortSignal,
  ): Promise<string | undefined> {
    const options = { abortSignal };
    const tag = (tags: Tags) => call(this.#aws.tagResource({ SecretId, Tags: tagList(tags) }, options));
    const untag = (TagKeys: string[]) => call(this.#aws.untagResource({ SecretId, TagKeys }, options));
    const setTags = async (): Promise<void> => {
      const tags = tagsAfter(TAGS, write);
      const removed = write.removedTags.filter((key) => !Object.hasOwn(tags, key));
      if (removed.length > 0) await untag(removed);
      await tag(tags);
    };
    // Policies written for Vault allow UpdateSecret, but not PutSecretValue.
    const input = { SecretId, SecretString: write.value, KmsKeyId: this.#key };
    const setValue = async () => (await call(this.#aws.updateSecret(input, options), write.value)).VersionId;

    if (isDeleted) await call(this.#aws.restoreSecret({ SecretId }, options));
    if (owner === write.owner) return setTags().then(setValue);
    await tag({ [OWNER_TAG]: write.owner });
    const version = await undoIfRejected(setValue(), () => (owner ? tag({ [OWNER_TAG]: owner }) : untag([OWNER_TAG])));
    await afterWrite(setTags());
    return version;
  }

  /** Never overwrites a secret of the same name in another region. */
  async #replicate(SecretId: string, abortSignal: AbortSignal): Promise<void> {
    const working = (await this.#find(SecretId, abortSignal))?.ReplicationStatus?.filter((each) => !hasFailed(each));
    const AddReplicaRegions = this.#replicas.filter(({ Region }) => !working?.some((each) => each.Region === Region));
    if (AddReplicaRegions.length === 0) return;
    const result = await call(this.#aws.replicateSecretToRegions({ SecretId, AddReplicaRegions }, { abortSignal }));
    const failed = result.ReplicationStatus?.find(hasFailed);
    if (failed) throw badRequest(`replica_regions: ${failed.Region ?? ''}: ${failed.StatusMessage ?? 'failed'}`);
  }
}
