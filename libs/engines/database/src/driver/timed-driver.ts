import type { MountContext } from '@coffer/sdk';
import type { DatabaseDriver } from './database-driver.ts';

/** The same driver, with Vault's metrics of what a database takes and of what it fails to do. */
export function timedDriver(
  driver: DatabaseDriver,
  { clock, meter }: Pick<MountContext, 'clock' | 'meter'>,
): Required<DatabaseDriver> {
  const timed = async (name: string, work: () => Promise<void>): Promise<void> => {
    const begunMs = clock.monotonicMs();
    try {
      await work();
    } catch (error) {
      meter.count(`${name}.error`);
      throw error;
    } finally {
      meter.took(name, clock.monotonicMs() - begunMs);
    }
  };
  return {
    verify: (signal) => timed('database.Initialize', () => driver.verify(signal)),
    verifyRights: async (signal) => driver.verifyRights?.(signal),
    hasUser: (name, signal) => driver.hasUser(name, signal),
    createUser: (user, signal) => timed('database.NewUser', () => driver.createUser(user, signal)),
    changePassword: (change, signal) => timed('database.UpdateUser', () => driver.changePassword(change, signal)),
    changeExpiry: (change, signal) => timed('database.UpdateUser', () => driver.changeExpiry(change, signal)),
    deleteUser: (user, signal) => timed('database.DeleteUser', () => driver.deleteUser(user, signal)),
    close: () => driver.close(),
  };
}
