import {
  ApisApi,
  CustomObjectsApi,
  KubernetesObjectApi,
  PatchStrategy,
  setHeaderOptions,
} from '@kubernetes/client-node';
import type { Configuration, KubeConfig, KubernetesObject } from '@kubernetes/client-node';
import { clientConfiguration, endedBy, explainedFailure, refusalCode } from '@coffer/kubernetes-api/cluster-access';
import type { Finding } from './conditions.ts';

const ASK_MS_MAX = 15_000;
/** Owner of the fields that are applied. */
const MANAGER = 'coffer-operator';

/** Where objects of a kind are. */
export interface Kind {
  readonly apiVersion: string;
  readonly kind: string;
}

/** A kind of our own. */
export interface OwnKind extends Kind {
  readonly plural: string;
}

export interface Place {
  readonly namespace: string;
  readonly name: string;
}

/** An object that the API server has: it has a name and an identity. */
export type Stored<T> = T & {
  readonly metadata: { readonly name: string; readonly namespace: string; readonly uid: string };
};

/** A request that the API server refused, or did not answer. The message is for people. */
export class ClusterFailure extends Error {
  override readonly name = 'ClusterFailure';
  /** Of a refusal. */
  readonly status: number | undefined;

  constructor(error: unknown, config: KubeConfig) {
    super(explainedFailure(error, config).message);
    this.status = refusalCode(error);
  }
}

/** For a right that is missing, or what Kubernetes does not take. @returns undefined for other failures */
export const refusalBy = (error: unknown, type: string): Finding | undefined =>
  error instanceof ClusterFailure && error.status !== undefined
    ? { type, status: 'False', reason: 'KubernetesRefused', message: error.message }
    : undefined;

/** The objects of a cluster. Every method throws ClusterFailure. */
export class Cluster {
  readonly config: KubeConfig;
  readonly #objects: KubernetesObjectApi;
  #isOpenShift: boolean | undefined;

  constructor(config: KubeConfig) {
    this.config = config;
    this.#objects = new KubernetesObjectApi(configurationOf(config));
  }

  /** By its API groups, which every service account may list. */
  async isOpenShift(): Promise<boolean> {
    this.#isOpenShift ??= await this.#ask(async () => {
      const { groups } = await new ApisApi(configurationOf(this.config)).getAPIVersions();
      return groups.some(({ name }) => name === 'security.openshift.io');
    });
    return this.#isOpenShift;
  }

  /** @returns undefined where there is none */
  async read<T extends KubernetesObject>(kind: Kind, { namespace, name }: Place): Promise<Stored<T> | undefined> {
    try {
      const header = { ...kind, metadata: { namespace, name } };
      return (await this.#objects.read(header)) as unknown as Stored<T>;
    } catch (error) {
      if (refusalCode(error) === 404) return undefined;
      throw new ClusterFailure(error, this.config);
    }
  }

  /** @param labels `key=value,…` */
  async list<T extends KubernetesObject>(kind: Kind, namespace: string, labels: string): Promise<readonly Stored<T>[]> {
    const { apiVersion, kind: name } = kind;
    return this.#ask(async () => {
      const some = undefined;
      const found = await this.#objects.list(apiVersion, name, namespace, some, some, some, some, labels);
      return found.items as unknown as readonly Stored<T>[];
    });
  }

  /** Makes the object, or puts these fields of it in place; others stay as they are. A trial is only judged. */
  apply<T extends KubernetesObject>(object: T, { isTrial = false } = {}): Promise<Stored<T>> {
    return this.#ask(async () => {
      const some = undefined;
      const dryRun = isTrial ? 'All' : some;
      const applied = this.#objects.patch(object, some, dryRun, MANAGER, true, PatchStrategy.ServerSideApply);
      return (await applied) as Stored<T>;
    });
  }

  /** @returns the one that is there where somebody was first */
  async make<T extends KubernetesObject>(object: T & Kind, place: Place): Promise<Stored<T>> {
    try {
      return (await this.#objects.create(object)) as Stored<T>;
    } catch (error) {
      const there = refusalCode(error) === 409 ? await this.read<T>(object, place) : undefined;
      if (there) return there;
      throw new ClusterFailure(error, this.config);
    }
  }

  /** @param uid another object of the same name stays */
  async remove(kind: Kind, { namespace, name }: Place, uid: string): Promise<void> {
    const some = undefined;
    const body = { preconditions: { uid } };
    try {
      await this.#objects.delete({ ...kind, metadata: { namespace, name } }, some, some, some, some, some, body);
    } catch (error) {
      const code = refusalCode(error);
      if (code !== 404 && code !== 409) throw new ClusterFailure(error, this.config);
    }
  }

  /** Replaces the members of `status` that are given. */
  async setStatus({ apiVersion, plural }: OwnKind, { namespace, name }: Place, status: object): Promise<void> {
    const [group = '', version = ''] = apiVersion.split('/');
    const options = setHeaderOptions(
      'Content-Type',
      PatchStrategy.MergePatch,
      endedBy(() => AbortSignal.timeout(ASK_MS_MAX)),
    );
    await this.#ask(() =>
      this.config
        .makeApiClient(CustomObjectsApi)
        .patchNamespacedCustomObjectStatus({ group, version, namespace, plural, name, body: { status } }, options),
    );
  }

  async #ask<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      throw new ClusterFailure(error, this.config);
    }
  }
}

const configurationOf = (config: KubeConfig): Configuration =>
  clientConfiguration(config, endedBy(() => AbortSignal.timeout(ASK_MS_MAX)).middleware);
