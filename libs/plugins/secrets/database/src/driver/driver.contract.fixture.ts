import { systemClock, systemRandom } from '@coffer/kernel';
import type { Clock, Random } from '@coffer/kernel';
import type { ConnectionSettings, DatabaseDriver } from './database-driver.ts';

/** A database server of a test, and what one of its own tools can say of it. */
export interface ServerUnderTest {
  /** Of an administrator with the name and password given here. */
  readonly settings: ConnectionSettings;
  /** Whether somebody gets in with this name and password. */
  letsIn(name: string, password: string): Promise<boolean>;
  /** Until `resume`: new connections are accepted, and answered nothing. */
  pause(): void;
  resume(): void;
  remove(): Promise<void>;
}

export interface DriverUnderTest {
  readonly start: () => Promise<ServerUnderTest>;
  readonly open: (
    settings: ConnectionSettings,
    world: { readonly clock: Clock; readonly random: Random },
  ) => DatabaseDriver;
  /** Statements that make a user who may log in, and then one that fails. */
  readonly create: readonly string[];
  readonly fail: string;
  /** Whether a user is made by one statement: `fail` then replaces it. */
  readonly takesOneStatement?: boolean;
}

const PASSWORD = `p'"\\$$w {{name}}`;

/** What each kind of database promises the engine. A new one is listed in `driver.spec.ts`. */
export function describeDriver(name: string, underTest: DriverUnderTest): void {
  const { start, open, create, fail, takesOneStatement } = underTest;
  describe(`${name}, as every driver`, () => {
    let server: ServerUnderTest;
    let driver: DatabaseDriver;
    const signal = new AbortController().signal;
    const world = { clock: systemClock, random: systemRandom };
    const user = (own: string) => ({
      name: own,
      password: PASSWORD,
      expiresMs: Date.now() + 3_600_000,
      statements: create,
    });

    beforeAll(async () => {
      server = await start();
      driver = open(server.settings, world);
    });
    afterAll(async () => {
      driver.close();
      await server.remove();
    });

    it('proves that it gets in, and says why it does not', async () => {
      await driver.verify(signal);
      const stranger = open({ ...server.settings, password: 'wrong-password' }, world);
      await expect(stranger.verify(signal)).rejects.toMatchObject({ name: 'DatabaseFailure', kind: 'not-let-in' });
      await expect(stranger.verify(signal)).rejects.not.toThrow('wrong-password');
    });

    it('gets in by the next password where the present one is no longer right', async () => {
      const { password } = server.settings;
      const between = open({ ...server.settings, password: 'former', nextPassword: password }, world);
      await between.verify(signal);
      between.close();
    });

    it('makes a user, changes the password and the end, and removes the user, also twice', async () => {
      await driver.createUser(user('ann'), signal);
      expect(await server.letsIn('ann', PASSWORD)).toBe(true);
      expect(await driver.hasUser('ann', signal)).toBe(true);
      expect(await driver.hasUser('anna', signal)).toBe(false);
      await driver.changePassword({ name: 'ann', password: 'second', statements: [] }, signal);
      expect(await server.letsIn('ann', PASSWORD)).toBe(false);
      expect(await server.letsIn('ann', 'second')).toBe(true);
      await driver.changeExpiry({ name: 'ann', expiresMs: Date.now() + 7_200_000, statements: [] }, signal);
      await driver.deleteUser({ name: 'ann', statements: [] }, signal);
      expect(await server.letsIn('ann', 'second')).toBe(false);
      await driver.deleteUser({ name: 'ann', statements: [] }, signal);
    });

    it('makes no half of a user, and says what the database said, without the password', async () => {
      const broken = { ...user('bob'), statements: takesOneStatement ? [fail] : [...create, fail] };
      const made = driver.createUser(broken, signal);
      await expect(made).rejects.toMatchObject({ name: 'DatabaseFailure', kind: 'refused' });
      await expect(made).rejects.not.toThrow(PASSWORD);
      expect(await server.letsIn('bob', PASSWORD)).toBe(false);
    });

    it('changes nothing for a user who is not there', async () => {
      const change = { name: 'nobody', password: 'x-password', statements: [] };
      await expect(driver.changePassword(change, signal)).rejects.toMatchObject({ kind: 'refused' });
    });

    it('lets users change their own passwords', async () => {
      await driver.createUser(user('eve'), signal);
      await driver.changePassword({ name: 'eve', password: 'own-2', ownPassword: PASSWORD, statements: [] }, signal);
      expect(await server.letsIn('eve', 'own-2')).toBe(true);
      // again, as after a crash that left it open which one is right
      await driver.changePassword({ name: 'eve', password: 'own-2', ownPassword: PASSWORD, statements: [] }, signal);
      await driver.deleteUser({ name: 'eve', statements: [] }, signal);
    });

    it('takes quotation marks and semicolons in names for parts of the names', async () => {
      const name = `x"';DROP`;
      await driver.createUser(user(name), signal);
      expect(await server.letsIn(name, PASSWORD)).toBe(true);
      await driver.deleteUser({ name, statements: [] }, signal);
      expect(await server.letsIn(name, PASSWORD)).toBe(false);
    });

    it('gives up when it is told to, while the server hangs, and works again after it', async () => {
      server.pause();
      const late = new Error('too late');
      const abort = new AbortController();
      const waiting = open(server.settings, world);
      const made = waiting.createUser(user('late'), abort.signal);
      setTimeout(() => abort.abort(late), 200);
      await expect(made).rejects.toThrow('too late');
      server.resume();
      await waiting.verify(signal);
      waiting.close();
      expect(await server.letsIn('late', PASSWORD)).toBe(false);
    });

    it('serves more at once than it may open connections', async () => {
      const names = Array.from({ length: 12 }, (_, index) => `many-${String(index)}`);
      await Promise.all(names.map((each) => driver.createUser(user(each), signal)));
      await Promise.all(names.map((each) => driver.deleteUser({ name: each, statements: [] }, signal)));
    });
  });
}
