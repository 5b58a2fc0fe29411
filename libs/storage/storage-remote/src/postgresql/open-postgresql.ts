import type { Clock, Log } from '@coffer/kernel';
import { lockTimeoutMs } from '../node/lock-timeout.ts';
import type { LockStore, RemoteStore } from '../remote-store.ts';
import { AbandonedStatements } from './abandoned-statements.ts';
import { Connections } from './connections.ts';
import type { ConnectionSettings } from './connections.ts';
import { PostgresqlLock } from './postgresql-lock.ts';
import { PostgresqlStore } from './postgresql-store.ts';

export { readConnectionUrl } from './connection-url.ts';
export { isTableName } from './names.ts';

/** `storage "postgresql"`. */
export interface PostgresqlSettings extends ConnectionSettings {
  /** Of the values; its companions are named `…_head` and `…_feed`. */
  readonly table: string;
  /** Of the election. */
  readonly lockTable: string;
  /** Whether tables that are missing are created. */
  readonly createsTables: boolean;
}

/** Connections for what one asks for at a time. */
const FEW = { parallelMax: 2, idleMax: 1 } as const;
/**
 * The store and the lock each have `FEW` connections and a listener, which are the six that the manual adds to
 * `max_parallel`. Each also needs one for `AbandonedStatements`, and reads do without these two.
 */
const CHECKING_CONNECTIONS = 2;

/** A store in a PostgreSQL database; nothing happens before `open`. */
export function postgresqlStore(settings: PostgresqlSettings, clock: Clock, log: Log): RemoteStore {
  const abandoned = new AbandonedStatements(settings.connectionUrl, clock, log);
  const parallelMax = Math.max(1, settings.parallelMax - CHECKING_CONNECTIONS);
  const reads = new Connections({ ...settings, parallelMax }, abandoned, clock, log);
  const express = new Connections({ ...settings, ...FEW }, abandoned, clock, log);
  return new PostgresqlStore(reads, express, settings);
}

/** A lock in a PostgreSQL database, with connections of its own: signs of life do not queue behind data. */
export function postgresqlLock(settings: PostgresqlSettings, clock: Clock, log: Log, leaseMs?: number): LockStore {
  const { connectionUrl, lockTable: table, createsTables } = settings;
  const abandoned = new AbandonedStatements(connectionUrl, clock, log);
  const connections = new Connections({ ...settings, ...FEW }, abandoned, clock, log);
  return new PostgresqlLock(connections, { table, createsTables, timeoutMs: lockTimeoutMs(leaseMs) });
}
