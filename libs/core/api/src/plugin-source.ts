import type { MaybePromise } from '@coffer/kernel';
import type { AuditDeviceType, EngineType, PluginInfo, SyncDestinationType } from '@coffer/sdk';

/**
 * What can be mounted, by any of its names. What a type is called is known at once; its code is loaded when it is first
 * asked for.
 */
export interface PluginSource {
  info(kind: 'secret' | 'auth', name: string): PluginInfo | undefined;
  /** Rejects where the code cannot be loaded; asked again, it tries again. */
  engine(kind: 'secret' | 'auth', name: string): MaybePromise<EngineType | undefined>;
  /** As `engine`. */
  auditDevice(name: string): MaybePromise<AuditDeviceType | undefined>;
  /** As `engine`. */
  syncDestination(name: string): MaybePromise<SyncDestinationType | undefined>;
  list(kind: 'secret' | 'auth' | 'audit'): readonly PluginInfo[];
}
