/** A client of one namespace on one site, with that site's ledger. */
import { Client } from './client.mjs';

/** The root namespace and two tenants. */
export const NAMESPACES = ['', 'red', 'blue'];

/** A token is valid if it can read this secret. */
export const PROBE = 'probe/secret';
export const READER = `path "${PROBE}" { capabilities = ["read"] }`;

const CREATOR = `path "auth/token/create*" { capabilities = ["update", "sudo"] }
path "auth/approle/role/shared/secret-id" { capabilities = ["update"] }`;

export const DATABASE_ROLE = {
  db_name: 'pg',
  creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`,
};

/** Logins of the checks get batch tokens, so that a check writes little. */
export const LOGIN = { token_policies: ['reader'], token_type: 'batch' };

/** Checks repeat failed logins, and a lockout would hide a credential that has become valid again. */
const NO_LOCKOUT = { user_lockout_config: { lockout_disable: true } };

export class Tenant extends Client {
  /** @param {import('./world.mjs').World} world @param {string} namespace */
  constructor(world, namespace, site = world.primary) {
    const isProduction = site === world.primary || site === world.region;
    super(site, { namespace, mayBeUnconfirmed: isProduction && world.isStrict && !world.isConnected });
    Object.assign(this, { world, isProduction, database: world.database });
  }

  /** @returns {import('./ledger.mjs').Ledger} */
  get ledger() {
    return this.isProduction ? this.world.ledger : this.world.replica.ledger;
  }

  get isLocked() {
    return this.#valueOf('lock', 'api') === true;
  }

  /** Whether an acknowledged withdrawal or key is promised to be on the secondary. */
  get confirms() {
    return this.isProduction && this.world.isStrict && this.world.runsSubject(this.site);
  }

  /** The current path of a mount that moves. @param {'kv' | 'transit' | 'pki'} type */
  mount(type) {
    return this.#valueOf('mount', type);
  }

  /** @param {Omit<import('./ledger.mjs').Entry, 'namespace'>} entry */
  record(entry) {
    this.ledger.record({ ...entry, namespace: this.namespace });
  }

  #valueOf(kind, name) {
    return this.ledger.get({ kind, namespace: this.namespace, name })?.value;
  }

  async setUp() {
    const mounts = {
      probe: { type: 'kv' },
      kv: { type: 'kv', options: { version: '2' } },
      transit: { type: 'transit', seal_wrap: true },
      pki: { type: 'pki' },
      db: { type: 'database' },
    };
    for (const [path, body] of Object.entries(mounts)) await this.once('POST', `sys/mounts/${path}`, body);
    for (const name of ['kv', 'transit', 'pki']) this.record({ kind: 'mount', name, value: name });
    this.record({ kind: 'lock', name: 'api', value: false });
    for (const type of ['userpass', 'approle']) {
      await this.once('POST', `sys/auth/${type}`, { type });
      await this.write(`sys/auth/${type}/tune`, NO_LOCKOUT);
    }
    await this.write(PROBE, { value: 'probe' });
    await this.write('sys/policies/acl/reader', { policy: READER });
    await this.write('sys/policies/acl/creator', { policy: CREATOR });
    await this.write('auth/approle/role/shared', { ...LOGIN, role_id: 'shared' });
    await this.write('auth/token/roles/entity', { allowed_entity_aliases: '*', orphan: true });
    await this.write('transit/keys/orders');
    await this.write('pki/root/generate/internal', { common_name: 'CA', key_type: 'ec', ttl: '700h' });
    await this.write('pki/roles/web', { allow_any_name: true, key_type: 'ec', ttl: '24h' });
    await this.#setUpDatabase();
  }

  async #setUpDatabase() {
    const [admin, user] = [`admin_${this.namespace}`, `static_${this.namespace}`];
    await this.database.run(`CREATE ROLE ${admin} SUPERUSER LOGIN PASSWORD 'first'; CREATE ROLE ${user} LOGIN`);
    await this.write('db/config/pg', {
      plugin_name: 'postgresql-database-plugin',
      connection_url: this.database.connectionUrl,
      username: admin,
      password: 'first',
      allowed_roles: '*',
    });
    await this.write('db/roles/app', DATABASE_ROLE);
    await this.write('db/static-roles/billing', { db_name: 'pg', username: user, rotation_period: '240h' });
  }

  /** The runbook's remedy for a lost rotation of the connection's own password. */
  async resetRootPassword() {
    const password = this.world.newName();
    await this.database.run(`ALTER ROLE admin_${this.namespace} PASSWORD '${password}'`);
    await this.write('db/config/pg', { password });
    this.record({ kind: 'root-password', name: 'pg', value: password });
  }

  async rotateStaticRole() {
    await this.write('db/rotate-role/billing');
    this.record({ kind: 'static-password', name: 'billing', value: this.world.newName(), isConfirmed: this.confirms });
  }
}
