import { badRequest, collection, defineIntent, definePath, defineSecretType, defineTask, field } from '@coffer/sdk';
import type { EngineType, MountContext } from '@coffer/sdk';
import { hashing } from './hash.work.fixture.ts';

interface User {
  readonly name: string;
}

/** A database that is asked for users, and can be down. */
export class FakeDatabase {
  readonly users = new Set<string>();
  /** Roles, in the order of their rotations. */
  readonly rotations: string[] = [];
  isDown = false;
  /** Users that were ever made. */
  made = 0;
  /** A handler that runs again makes two. */
  isFickle = false;
  /** An answer that does not come. */
  held: Promise<void> | undefined;

  async create(name: string): Promise<void> {
    if (this.isDown) throw new Error('the database is down');
    this.users.add(name);
    this.made++;
    await this.held;
  }

  drop(name: string): Promise<void> {
    if (this.isDown) return Promise.reject(new Error('the database is down'));
    this.users.delete(name);
    return Promise.resolve();
  }
}

const roles = collection<{ readonly ttlSeconds: number; readonly rotateSeconds: number }>('role/');

/** A mount with a cache of role names and a count of its rounds. */
export class Database {
  readonly mount: MountContext;
  readonly outside: FakeDatabase;
  readonly changed: string[] = [];
  rounds = 0;
  runs = 0;

  constructor(mount: MountContext, outside: FakeDatabase) {
    this.mount = mount;
    this.outside = outside;
  }
}

const makingUser = defineIntent('user', {
  undo: ({ outside }: Database, { name }: User) => outside.drop(name),
});

const userSecret = defineSecretType('user', {
  renew: (_: Database, _user: User, { incrementSeconds }) => ({ ttlSeconds: incrementSeconds }),
  revoke: ({ outside }: Database, { name }: User) => outside.drop(name),
});

const rotation = defineTask('rotation', {
  run: async ({ mount, outside }: Database, name, { dueMs }) => {
    const role = await roles.get(mount.view, name);
    if (!role) return;
    outside.rotations.push(name);
    await mount.transact((view) => rotation.at(mount, view, name, dueMs + role.rotateSeconds * 1000));
  },
});

const rolePath = definePath('roles/:name', {
  fields: {
    name: field.name('Name.'),
    ttl: field.duration('TTL.', { default: 60 }),
    rotate: field.duration('How often it rotates.'),
  },
  help: { synopsis: 'Roles.' },
  exists: (_: Database, { name }, { view }) => roles.has(view, name),
  update: {
    summary: 'Write a role',
    handler: async ({ mount }: Database, { name, ttl, rotate = 0 }, { view, nowMs }) => {
      roles.put(view, name, { ttlSeconds: ttl, rotateSeconds: rotate });
      if (rotate > 0) await rotation.at(mount, view, name, nowMs + rotate * 1000);
      return { afterCommit: async () => ({ data: { committed: await roles.has(mount.view, name) } }) };
    },
  },
});

const credsPath = definePath('creds/:name', {
  fields: {
    name: field.name('Name.'),
    fail: field.bool('Fail once the user is there.'),
  },
  help: { synopsis: 'Makes users.' },
  read: {
    summary: 'A user',
    runs: 'active',
    handler: async (database: Database, { name, fail }, { view, outside, leaseTerms }) => {
      const role = await roles.get(view, name);
      if (!role) return undefined;
      const user = await outside(makingUser, async (begin) => {
        const made = await database.mount.offLoop(hashing, database.mount.random.uuid());
        await begin({ name: made });
        await database.outside.create(made);
        return made;
      });
      if (database.outside.isFickle && database.runs++ > 0) await outside(makingUser, () => Promise.resolve());
      if (fail) throw badRequest('the user cannot log in');
      const { ttlSeconds } = role;
      const { expiresMs: until } = leaseTerms({ ttlSeconds });
      return { data: { user, until }, secret: userSecret.grant({ name: user }, { ttlSeconds }) };
    },
  },
});

const roundsPath = definePath('rounds', {
  fields: {},
  help: { synopsis: 'Rounds.' },
  read: {
    summary: 'Rounds',
    handler: async ({ rounds }: Database, _fields, { view }) => {
      const names = await roles.list(view);
      return {
        raw: { status: 200, contentType: 'text/plain', body: `${String(rounds)} ${names.join()}` },
      };
    },
  },
});

/** All that the kit gives an engine, in one. */
export class DatabaseEngine implements EngineType<Database> {
  readonly help = { synopsis: 'Users.', description: 'Makes users in a database.' };
  readonly paths = [rolePath, credsPath, roundsPath];
  readonly secretTypes = [userSecret];
  readonly intentTypes = [makingUser];
  readonly taskTypes = [rotation];
  readonly outside = new FakeDatabase();

  create(mount: MountContext): Database {
    return new Database(mount, this.outside);
  }

  invalidate(database: Database, key: string): void {
    database.changed.push(key);
  }

  periodic(database: Database): Promise<void> {
    database.rounds += 1;
    return Promise.resolve();
  }
}
