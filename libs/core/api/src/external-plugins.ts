import type {
  AuthMethodType,
  DatabasePlugins,
  JsonObject,
  NamespaceRef,
  PathDeclaration,
  Request,
  Response,
  SystemView,
} from '@coffer/sdk';
import type { CorePath } from './core-path.ts';
import type { MountEntry } from './mount-table.ts';
import type { PluginProcessCount } from './tenant-quotas.ts';

/** Where the programs of external plugins are, and what they must be like. */
export interface PluginSettings {
  /** `plugin_directory`, absolute. Without it no external plugin runs. */
  readonly directory?: string | undefined;
  /** `plugin_tmpdir`: for the sockets. The system's temporary directory if left out. */
  readonly temporaryDirectory?: string | undefined;
  /** Left out: owners and modes of the files are not checked. */
  readonly fileCheck?: PluginFileCheck | undefined;
}

export interface PluginFileCheck {
  /** Must own the directory and each program; the server's user if left out. */
  readonly uid?: number | undefined;
  /** The one mode by which group or others may write to them. */
  readonly mode?: number | undefined;
}

/**
 * The external plugin that last served a mount. It is stored with the mount, so that every node knows which paths need
 * no token and which need `sudo`, also while no process runs.
 */
export interface ExternalPlugin {
  /** Empty for a plugin without one, as the next until the plugin has started. */
  readonly version: string;
  readonly sha256: string;
  /** Patterns: `*` at the end matches the rest, and `+` one segment. */
  readonly sudoPaths: readonly string[];
  readonly unauthenticatedPaths: readonly string[];
}

/** What a plugin says of its API: parts of an OpenAPI document, with paths below the mount. */
export interface PluginApi {
  readonly paths: Readonly<Record<string, JsonObject>>;
  readonly schemas: Readonly<Record<string, JsonObject>>;
}

/** What the core asks of a mount whose paths are not declared, since another process serves them. */
export interface ExternalHooks<E = unknown> {
  /** Takes the place of `EngineType.paths`. */
  pathAt(entry: MountEntry, relativePath: string): PathDeclaration<E>;
  /** @throws RequestError */
  help(engine: E, relativePath: string, request: Request): Promise<Response | undefined>;
  /**
   * The same object for as long as one instance of the plugin runs. Undefined where it does not run or respond.
   *
   * @throws StorageError `not-active`
   */
  api(engine: E, request: Request): Promise<PluginApi | undefined>;
  /** Resolves once the plugin serves. @throws RequestError `bad-request` with the cause, for operators */
  started(engine: E): Promise<void>;
  /** Whether the plugin's last start has failed. Waits for the first one. */
  hasFailed(engine: E): Promise<boolean>;
  /** The import's hold on the mount has ended. Resolves once the plugin serves or has failed, which is logged. */
  released(engine: E): Promise<void>;
  /** Replaces the process by one of the version that the catalog selects now. @throws as `started` */
  reload(engine: E): Promise<void>;
}

/** The type of any mount. A secrets engine has none of the members that auth methods add. */
export interface MountType<E = unknown> extends AuthMethodType<E> {
  readonly paths: readonly CorePath<E>[];
  readonly external?: ExternalHooks<E>;
}

// eslint-disable-next-line tidy/engine-name -- a type of plugin in the catalog's API, not the engine
type CatalogKind = 'secret' | 'auth' | 'database';

export type PluginFileProblem = 'directory' | 'file';

export interface NodePluginCheck {
  readonly nodeId: string;
  /** A node that could not be asked is `unknown`. */
  readonly status: 'ok' | 'failed' | 'unknown';
  /** Empty if the plugin started. */
  readonly error: string;
  /** With `failed`: what kept its process from being started. */
  readonly problem?: PluginFileProblem;
  /** With `failed`: its process started, and only the setup without a mount failed. */
  readonly hasStarted?: boolean;
  /** Names of the node's proxy, CA and cloud variables that the registration lacks. */
  readonly missingEnv: readonly string[];
}

export interface PluginCheckResult {
  /** The worst of any node. */
  readonly status: NodePluginCheck['status'];
  readonly nodes: readonly NodePluginCheck[];
}

/** The catalog of external plugins, and their processes. */
export interface ExternalPlugins {
  processCount(namespace: NamespaceRef): PluginProcessCount;
  /**
   * Chooses the plugin for a mount that is enabled or tuned.
   *
   * @param version as the client sent it; may be empty
   * @returns the version in the catalog, which may be empty; undefined where the name is that of no external plugin
   * @throws RequestError `bad-request` for a version that is missing or not the pinned one, and for a namespace that
   * may not use the plugin
   */
  select(kind: CatalogKind, name: string, version: string, namespace: NamespaceRef): Promise<string | undefined>;
  /**
   * On every node, verifies the file that a mount or connection with this version would run, and starts it once
   * without any data. Call it on the active node. It also works during an import's hold.
   *
   * @throws RequestError `bad-request` if the plugin is not registered, or not allowed in the namespace
   */
  check(kind: CatalogKind, name: string, version: string, namespace: NamespaceRef): Promise<PluginCheckResult>;
  /** Loads the plugin host at the first call. */
  mountType(kind: 'secret' | 'auth'): Promise<MountType>;
  /** @param entry of the mount that uses them, as is `system` */
  databasesFor(entry: () => MountEntry, system: SystemView): DatabasePlugins;
}
