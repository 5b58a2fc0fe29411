import { listOf, objectOf, textOf } from '@coffer/cloud-client';
import type { CloudClient, JsonObject } from '@coffer/cloud-client';
import { RequestError, parseUrl } from '@coffer/sdk';
import { isSame, parseResourceId } from './resource-id.ts';
import type { ResourceId } from './resource-id.ts';

export const COMPUTE_VERSION = '2024-07-01';
const IDENTITY_VERSION = '2023-01-31';
const PROVIDER_VERSION = '2021-04-01';

/** The reads of Azure Resource Manager for one login. All throw RequestError `outside-failed`. */
export class ResourceManager {
  readonly #client: CloudClient;
  readonly #url: string;
  readonly #signal: AbortSignal;

  constructor(client: CloudClient, url: string, signal: AbortSignal) {
    this.#client = client;
    this.#url = url;
    this.#signal = signal;
  }

  /** @returns undefined if it does not exist */
  read(id: string, version: string): Promise<JsonObject | undefined> {
    const path = id.split('/').map(encodeURIComponent).join('/');
    return this.#get(`${this.#url}${path}?api-version=${encodeURIComponent(version)}`);
  }

  /** The newest API version of a resource type, a stable one if there is any. */
  async versionOf({ subscription, provider, type }: ResourceId): Promise<string | undefined> {
    const found = await this.read(`/subscriptions/${subscription}/providers/${provider}`, PROVIDER_VERSION);
    const types = listOf(found?.resourceTypes).map(objectOf);
    const described = types.find(({ resourceType }) => isSame(textOf(resourceType), type));
    const versions = listOf(described?.apiVersions).map(textOf).sort();
    return versions.findLast((version) => /^[\d-]+$/.test(version)) ?? versions.at(-1);
  }

  /** Whether a principal is the system-assigned identity of a resource, or one of its user-assigned ones. */
  async hasIdentity(resource: JsonObject, objectId: string): Promise<boolean> {
    const { principalId, userAssignedIdentities } = objectOf(resource.identity);
    const assigned = Object.entries(objectOf(userAssignedIdentities));
    if (principalId === objectId || assigned.some(([, each]) => objectOf(each).principalId === objectId)) return true;
    // A flexible scale set lists its identities without their principals.
    for (const [id, each] of assigned) {
      if (objectOf(each).principalId || !parseResourceId(id)) continue;
      if (objectOf((await this.read(id, IDENTITY_VERSION))?.properties).principalId === objectId) return true;
    }
    return false;
  }

  /** The user-assigned managed identity of an application, if it is in this resource group. */
  async identityInGroup(subscription: string, group: string, appId: string): Promise<JsonObject | undefined> {
    const list = `/subscriptions/${subscription}/resourceGroups/${group}/providers/Microsoft.ManagedIdentity/userAssignedIdentities`;
    for (let page = await this.read(list, IDENTITY_VERSION); page;) {
      const identities = listOf(page.value).map(objectOf);
      const found = identities.find(({ properties }) => objectOf(properties).clientId === appId);
      if (found) return found;
      const next = textOf(page.nextLink);
      if (next === '') break;
      // The request carries the mount's access token.
      if (parseUrl(next)?.origin !== this.#url)
        throw new RequestError('outside-failed', `the next page of ${list} is on another host`);
      page = await this.#get(next);
    }
    return undefined;
  }

  #get(url: string): Promise<JsonObject | undefined> {
    return this.#client.call({ url, signal: this.#signal });
  }
}
