import type { Type } from '@nestjs/common';
import { Reflector } from '@nestjs/core';
import type { LazyModuleLoader } from '@nestjs/core';
import { assert, ownTurn } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { PathTable } from '@coffer/sdk';
import type { AuditDeviceType, EngineType, PluginInfo, SyncDestinationType } from '@coffer/sdk';
import { PLUGIN_KIND } from './decorators.ts';

/**
 * What can be mounted, and where its code is: a module with one provider that `SecretsEngine`, `AuthMethod`,
 * `AuditDevice` or `SyncDestination` marks.
 */
export interface ListedPlugin extends PluginInfo {
  readonly load: () => Promise<Type>;
}

type PluginType = EngineType | AuditDeviceType | SyncDestinationType;

const reflector = new Reflector();

/**
 * All secrets engines, auth methods and audit devices of the program. Their code is loaded when the first of a type is
 * mounted, so that a node carries only the client libraries that it uses. A name that is listed twice fails the start.
 */
export class PluginRegistry {
  readonly #loader: Pick<LazyModuleLoader, 'load'>;
  readonly #listed: readonly ListedPlugin[];
  readonly #byName = new Map<string, ListedPlugin>();
  /** Types that are loaded, or on their way. */
  readonly #types = new Map<ListedPlugin, MaybePromise<PluginType>>();

  /** @throws AssertionFailure for a name that is taken */
  constructor(loader: Pick<LazyModuleLoader, 'load'>, listed: readonly ListedPlugin[]) {
    this.#loader = loader;
    this.#listed = listed;
    for (const plugin of listed) {
      const { kind, names } = plugin;
      assert(names.length > 0, `a plugin of kind ${kind} has a name`);
      for (const name of names) {
        assert(!this.#byName.has(`${kind}/${name}`), `the name of ${labelOf(plugin)} is free: ${name}`);
        this.#byName.set(`${kind}/${name}`, plugin);
      }
    }
  }

  list(kind: PluginInfo['kind']): readonly PluginInfo[] {
    return this.#listed.filter((plugin) => plugin.kind === kind);
  }

  info(kind: PluginInfo['kind'], name: string): PluginInfo | undefined {
    return this.#byName.get(`${kind}/${name}`);
  }

  /** @throws what loading its code throws; AssertionFailure for a declaration that is not whole */
  engine(kind: 'secret' | 'auth', name: string): MaybePromise<EngineType | undefined> {
    // The module's decorator says that its provider is of this kind.
    return this.#type(kind, name) as MaybePromise<EngineType | undefined>;
  }

  /** @throws as `engine` */
  auditDevice(name: string): MaybePromise<AuditDeviceType | undefined> {
    return this.#type('audit', name) as MaybePromise<AuditDeviceType | undefined>;
  }

  /** @throws as `engine` */
  syncDestination(name: string): MaybePromise<SyncDestinationType | undefined> {
    return this.#type('sync', name) as MaybePromise<SyncDestinationType | undefined>;
  }

  #type(kind: PluginInfo['kind'], name: string): MaybePromise<PluginType | undefined> {
    const plugin = this.#byName.get(`${kind}/${name}`);
    if (!plugin) return undefined;
    const known = this.#types.get(plugin);
    if (known !== undefined) return known;
    const loading = this.#load(plugin);
    this.#types.set(plugin, loading);
    loading.then(
      (type) => this.#types.set(plugin, type),
      // The next one who asks tries again; this one hears of it.
      () => this.#types.delete(plugin),
    );
    return loading;
  }

  async #load(plugin: ListedPlugin): Promise<PluginType> {
    // Node compiles and runs a module with all its imports in one step.
    await ownTurn();
    const module = await plugin.load();
    const providers = reflector.get<readonly Type<PluginType>[]>('providers', module);
    const isOfKind = (provider: Type): boolean => reflector.get<unknown>(PLUGIN_KIND, provider) === plugin.kind;
    const [provider, ...others] = providers.filter(isOfKind);
    assert(provider !== undefined && others.length === 0, `the module of ${labelOf(plugin)} provides one of that kind`);
    const type = (await this.#loader.load(() => module)).get(provider);
    if (plugin.kind === 'secret' || plugin.kind === 'auth') checkEngine(plugin, type as EngineType);
    return type;
  }
}

const labelOf = ({ kind, names }: PluginInfo): string => `${kind} plugin ${names[0] ?? ''}`;

/**
 * @throws AssertionFailure for a missing help text, two paths of one shape, two secret types or intents of one name,
 * or a condition that lacks its description or its detector
 */
function checkEngine(plugin: PluginInfo, type: EngineType): void {
  const { help, paths, secretTypes = [], intentTypes = [], conditions = [] } = type;
  const label = labelOf(plugin);
  assert(help.synopsis !== '' && help.description !== '', `${label} has a help text`);
  new PathTable(paths);
  for (const names of [secretTypes.map((secret) => secret.type), intentTypes.map(({ kind }) => kind)])
    assert(new Set(names).size === names.length, `${label} names each secret type and intent once`);
  const described = new Set(plugin.conditions?.map(({ code }) => code));
  const detected = new Set(conditions.map(({ info }) => info.code));
  assert(described.symmetricDifference(detected).size === 0, `${label} is listed with the conditions that it detects`);
}
