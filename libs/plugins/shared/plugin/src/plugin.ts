import type { Clock, Log, Random } from '@coffer/kernel';
import type { Method, Received, Sent, request, response } from '@coffer/plugin-protocol';
import type { AuthMethodType } from '@coffer/sdk';

/** What a plugin's file serves. */
export interface Plugin<E = unknown> {
  readonly kind: 'secret' | 'auth';
  readonly type: AuthMethodType<E>;
  /** A semantic version such as `v1.2.0`, under which the server registers the plugin. */
  readonly version?: string;
}

/** Calls the services that the server offers to one mount. @throws RpcError */
export type Host = <M extends Method>(method: M, value: Sent<M['request']>) => Promise<Received<M['response']>>;

/** What one mount is given. */
export interface MountSetup {
  /** With the type that serves the mount's options. */
  readonly plugin: Plugin;
  readonly name: string;
  readonly uuid: string;
  readonly options: Readonly<Record<string, string>>;
  readonly host: Host;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

export type WireRequest = Received<typeof request>;
export type WireResponse = Sent<typeof response>;

/** The message is shown to clients, so it has no data of a request. */
export class PluginError extends Error {
  override readonly name = 'PluginError';
}

/** @throws PluginError always */
export function unavailable(what: string): never {
  throw new PluginError(`${what} is not available in an external plugin`);
}

/** Adds members that throw when they are read. They are not enumerable, so the object can still be copied. */
export function withUnavailable<T extends object, K extends keyof T & string>(
  owner: string,
  names: readonly K[],
  available: Omit<T, K>,
): T {
  for (const name of names) Object.defineProperty(available, name, { get: () => unavailable(`${owner}.${name}`) });
  return available as T;
}
