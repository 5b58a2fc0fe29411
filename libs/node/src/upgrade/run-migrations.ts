import { encodeJson, parseFrozen } from '@coffer/core-records';
import { AssertionFailure } from '@coffer/kernel';
import type { Migration, MigrationContext } from './migrations.ts';

/**
 * How many migrations the data has passed; none without the record. The data format cannot tell that, because the
 * previous release raises it without them. The record is part of the state, so a restore brings the snapshot's count.
 */
export const MIGRATIONS_RECORD = 'core/cluster/migrations';

interface MigrationsRecord {
  readonly completed: number;
}

export const encodeMigrationCount = (completed: number): Uint8Array =>
  encodeJson({ completed } satisfies MigrationsRecord);

/**
 * Runs the migrations that the data has not passed. After one that fails and is not required, the others still run,
 * but the count stays, so the next active node tries again.
 *
 * @throws what a required migration throws; StorageError; the signal's reason
 */
export async function runMigrations(migrations: readonly Migration[], context: MigrationContext): Promise<void> {
  const { services, log, signal } = context;
  const record = (await services.barrier.getParsed(MIGRATIONS_RECORD, parseFrozen)) as MigrationsRecord | undefined;
  const completed = record?.completed ?? 0;
  // After a rollback, this release writes records that the later one must migrate again.
  if (completed > migrations.length) return storeCount(context, migrations.length);

  let hasFailure = false;
  for (const [index, migration] of migrations.entries()) {
    if (index < completed) continue;
    signal.throwIfAborted();
    log.info('running a data migration', { migration: migration.name });
    try {
      await migration.run(context);
    } catch (error) {
      if (migration.isRequired || signal.aborted || error instanceof AssertionFailure) throw error;
      log.error('a data migration failed: remove the cause, and run "coffer operator step-down" or restart', {
        migration: migration.name,
        error,
      });
      hasFailure = true;
      continue;
    }
    if (!hasFailure) await storeCount(context, index + 1);
    log.info('completed a data migration', { migration: migration.name });
  }
}

/** A restore closes the transactor, so a count never reaches other data than that which was migrated. */
async function storeCount({ services, signal }: MigrationContext, completed: number): Promise<void> {
  await services.transactor.run((transaction) => {
    signal.throwIfAborted();
    transaction.put(MIGRATIONS_RECORD, encodeMigrationCount(completed));
  });
}
