/**
 * A static role with one user, and one with alternating users.
 *
 * @import {Tenant} from '../tenant.mjs'
 */
import { isSuccess, outcomeOf } from '../client.mjs';
import { ENDED, UNKNOWN } from '../ledger.mjs';
import { tokenMay } from '../model/people.mjs';
import { requestAs } from '../model/tokens.mjs';
import { ensure } from '../violation.mjs';
import { accountOf } from './leases.mjs';

const ACCOUNTS = { single: ['single'], pair: ['pair_a', 'pair_b'] };
const ROLES = Object.keys(ACCOUNTS);

const served = (tenant, role) => tenant.read(`database/static-creds/${role}`);

/** A rotation may fall between the read and the login. @param {Tenant} tenant */
async function checkServed(tenant, { name }) {
  for (let before; ;) {
    const credentials = await served(tenant, name);
    if (await tenant.world.database.accepts(credentials)) return;
    ensure(
      credentials.password !== before,
      'served',
      'static-role',
      `${name} serves a dead password of ${credentials.username}`,
    );
    before = credentials.password;
    await tenant.world.clock.skip(0);
  }
}

/**
 * Notes that the served password may be replaced in place. If that is interrupted, Coffer cannot know which one works
 * until it has reached the database again.
 *
 * @param {Tenant} tenant
 */
export function expectReplacement(tenant) {
  for (const role of tenant.all('static-role')) tenant.update(role, { mayBeReplaced: true });
}

/**
 * A replacement that has failed stays unfinished until the next rotation, which resumes it.
 *
 * @param {Tenant} tenant
 * @param {import('../client.mjs').Response} response to a rotation of `pair`. It has a body if nothing was rotated
 */
function concludeReplacement(tenant, { status }) {
  if (status === 204) tenant.update(tenant.get('static-role', 'pair'), { mayBeReplaced: false });
}

/** @param {Tenant} tenant @param {import('../ledger.mjs').Entry[]} copies of passwords that a report calls replaced */
export function endPasswords(tenant, copies, { endsSessions }) {
  for (const copy of copies) tenant.update(copy, { status: ENDED, isReported: true, endsSessions });
}

/** @param {Tenant} tenant */
async function checkCopy({ world: { database } }, copy) {
  if (copy.status !== ENDED) return;
  const { username } = copy.credentials;
  ensure(
    !(await database.accepts(copy.credentials)),
    'verdict',
    'static-password',
    `a former password of ${username} works`,
  );
  const isOpen = copy.endsSessions && copy.session && (await database.isOpen(copy.session));
  ensure(!isOpen, 'verdict', 'static-password', `a session of ${username} is open`);
}

/** @param {Tenant} tenant */
async function unlockUsers(tenant) {
  for (const name of ACCOUNTS.pair) await tenant.world.database.setLocked(accountOf(tenant, name), false);
}

/** @type {import('./index.mjs').Feature} */
export const staticRoles = {
  name: 'static-roles',
  covers: [],
  isOptional: true,
  async setUp(tenant) {
    for (const [role, accounts] of Object.entries(ACCOUNTS)) {
      const [username, alternate] = accounts.map((name) => accountOf(tenant, name));
      for (const name of accounts) await tenant.world.database.createUser({ username: accountOf(tenant, name) });
      const settings = { db_name: 'main', username, alternate_username: alternate, rotation_period: '30h' };
      await tenant.write(`database/static-roles/${role}`, settings);
      tenant.record('static-role', role, { mayBeReplaced: role === 'single' });
    }
  },
  async obtain(tenant, token) {
    for (const role of ROLES) {
      const path = `database/static-creds/${role}`;
      const response = tokenMay(tenant, token, 'read', path) && (await requestAs(tenant, token, { path }));
      if (!response || !isSuccess(response)) return;
      const credentials = response.body.data;
      const session = await tenant.world.database.connect(credentials);
      const copy = { status: UNKNOWN, role, credentials, session, token: token.name, person: token.person };
      tenant.record('static-password', tenant.world.newName('password'), copy);
    }
  },
  actions: {
    'rotate-role': {
      callsOut: true,
      args: { role: ROLES },
      weight: 6,
      async run(tenant, { role }) {
        const { database } = tenant.world;
        const inUse = await served(tenant, role);
        const worked = await database.accepts(inUse);
        const response = await tenant.request('POST', `database/rotate-role/${role}`, {}, { needs: 'database' });
        const { mayBeReplaced } = tenant.update(tenant.get('static-role', role), {});
        if (role === 'pair') concludeReplacement(tenant, response);
        if (worked && !mayBeReplaced)
          ensure(
            await database.accepts(inUse),
            'served',
            'static-role',
            `one rotation ended the password of ${inUse.username}`,
          );
        return outcomeOf(response);
      },
    },
    'revoke-former-passwords': {
      callsOut: true,
      async run(tenant) {
        expectReplacement(tenant);
        const response = await tenant.request(
          'POST',
          'database/rotate-role/pair',
          { revoke_former: true },
          { needs: 'database' },
        );
        concludeReplacement(tenant, response);
        if (isSuccess(response))
          endPasswords(tenant, tenant.all('static-password', { role: 'pair' }), { endsSessions: false });
        return outcomeOf(response);
      },
    },
    /** As a cleanup of idle accounts would. */
    'lock-idle-user': {
      isAtomic: true,
      async run(tenant) {
        await tenant.world.clock.skip(0);
        const { username } = await served(tenant, 'pair');
        const idle = ACCOUNTS.pair.map((name) => accountOf(tenant, name)).find((name) => name !== username);
        await tenant.world.database.setLocked(idle, true);
      },
    },
    'unlock-users': { isAtomic: true, run: unlockUsers },
  },
  kinds: {
    'static-role': {
      async check(tenant, role) {
        if (!role.mayBeReplaced || tenant.world.isSettled || tenant.world.hasJustRolledBack)
          await checkServed(tenant, role);
      },
      async converge(tenant, role) {
        if (role.mayBeReplaced) await checkServed(tenant, role);
      },
    },
    'static-password': { check: checkCopy, afterRestore: (now) => now },
  },
  async repair(tenant) {
    await unlockUsers(tenant);
    for (const role of ROLES) await tenant.write(`database/rotate-role/${role}`, { revoke_former: true });
  },
};
