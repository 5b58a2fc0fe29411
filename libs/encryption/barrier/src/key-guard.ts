import type { Secret } from '@coffer/kernel';
import type { SealConfig, WrappedKey } from './seal-config.ts';

/** Guards the seal's key in the place of people: `libs/node/src/seals` asks the key services that are configured. */
export interface KeyGuard {
  /** As `sys/seal-status` shows it. Undefined: the key of a new cluster is split among people. */
  readonly type: string | undefined;
  /** Whether the key of a cluster is to be guarded otherwise, once somebody asks for it with enough shares. */
  isLeft(config: SealConfig): boolean;
  /** @throws BarrierError `guard-away` unless each of the services did it */
  wrap(key: Secret<Uint8Array>): Promise<readonly WrappedKey[]>;
  /** @throws BarrierError `guard-away` where none of the services did it */
  unwrap(wrapped: readonly WrappedKey[]): Promise<Secret<Uint8Array>>;
}
