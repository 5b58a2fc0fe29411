/** The cluster that all seeds share: a leader, a standby, a tree of namespaces, and the objects with their markers. */
import { join } from 'node:path';
import { Cluster } from '../harness/cluster.mjs';
import { startStore } from '../sync/mocks/index.mjs';
import { registerAgent } from './agent.mjs';
import { Client, list, read, remove } from './client.mjs';
import { Link } from './link.mjs';
import { ALL, METHODS, hclOf } from './policies.mjs';
import { ROTATED, ROTATION, newValues, startRotator } from './rotator.mjs';
import { COMMON_MOUNTS, ROUTES } from './routes.mjs';

/** Callers and their objects are in these. */
export const NAMESPACES = ['', 'a/', 'a/b/'];
/** It has a mount of every type. Outside the root, none can use the machine's cloud identity. */
export const ENGINES = 'a/b/';
export const SIBLING = 'c/';

/** The parts of the secret `hr/NAME` in each KV mount, the text of the policy `marked/one`, a user and a CA. */
export const MARKERS = {
  name: 'marker-name',
  key: 'marker-key',
  value: 'marker-value',
  metadata: 'marker-metadata',
  policy: 'marker-policy',
  user: 'marker-user',
  certificate: 'marker-certificate',
};
export const SECRET = `hr/${MARKERS.name}`;
export const CONTENT = { [MARKERS.key]: MARKERS.value };
/** The secret is always associated with the first. */
export const SYNC_DESTINATIONS = ['used', 'spare'].map((name) => `sys/sync/destinations/gh/${name}`);
export const SYNC_SOURCE = { mount: 'kv-v2', secret_name: SECRET };
export const TOTP = { issuer: 'Coffer', qr_size: 0 };

export class Site {
  link = new Link();
  /** By namespace: a member of its group `managers`, and a client whose read of `kv-v1/held` they must approve. */
  managers = {};
  requesters = {};
  /** By namespace. */
  agents = {};
  #logs = 0;

  /** @param {string[]} [command] another program than this build */
  async start(command) {
    this.cluster = await Cluster.start({
      nodes: 2,
      command,
      settings: 'ui = true\nraw_storage_endpoint = true\n',
      advertise: (node) => this.link.proxy(node.clusterPort),
      // The standby has no vote, so that the leader commits while it lags.
      storageLines: ({ id }) => `performance_multiplier = 10\nretry_join_as_non_voter = ${id !== 'node-1'}\n`,
    });
    [this.leader, this.standby] = this.cluster.nodes.map(({ url }) => url);
    this.root = new Client(this.leader, this.cluster);
    for (const path of [...NAMESPACES.slice(1), SIBLING])
      await this.root.write(path.replace(/(\w+)\/$/, 'sys/namespaces/$1'));
    for (const method of METHODS) await this.root.write(`sys/mfa/method/totp/${method}`, TOTP);
    for (const namespace of NAMESPACES) await this.#fill(namespace);
    this.bystander = await this.person('', 'bystander', []);
    this.snapshot = (await this.root.send(read('sys/storage/raft/snapshot'))).bytes;
    for (const mount of new Set(ROUTES.map((route) => route.mount)))
      if (mount && !COMMON_MOUNTS.includes(mount)) await this.#mount(ENGINES, mount);
    await this.root.write(`${ENGINES}auth/userpass/users/ann`, { password: 'example', token_policies: MARKERS.user });
    await this.#mount('', 'est', 'pki');
    await this.root.write('est/root/generate/internal', { common_name: MARKERS.certificate, key_type: 'ec' });
    await this.root.write('est/config/scep', { enabled: true, default_path_policy: 'sign-verbatim' });
    await this.root.write('est/config/est', {
      enabled: true,
      default_mount: true,
      default_path_policy: 'sign-verbatim',
    });
  }

  /** Gives each namespace its destinations, in a mock. Earlier releases have no secrets sync. */
  async startSync() {
    if ((await this.root.send(read('sys/sync/config'))).status === 404) return;
    this.store = await startStore('gh', { writesMax: Infinity });
    await this.root.write('sys/config/internal-addresses', { allowed_in_namespaces: '127.0.0.1/32' });
    for (const namespace of NAMESPACES) {
      for (const path of SYNC_DESTINATIONS) {
        const template = `${namespace}${path}/{{.SecretPath}}/{{.SecretKey}}`;
        await this.root.write(namespace + path, { ...this.store.fields, secret_name_template: template });
      }
      await this.root.write(`${namespace}${SYNC_DESTINATIONS[0]}/associations/set`, SYNC_SOURCE);
    }
  }

  /** Gives each namespace a rotation. Earlier releases have none. */
  async startRotations() {
    if ((await this.root.send(list('sys/secrets/rotations/'))).text.includes('unsupported path')) return;
    this.rotator = await startRotator();
    await this.root.write('sys/config/internal-addresses', { allowed_in_namespaces: '127.0.0.1/32' });
    for (const namespace of NAMESPACES) {
      await this.root.write(`${namespace}kv-v2/data/${ROTATED.name}`, { data: newValues() });
      await this.root.write(namespace + ROTATION, this.rotator.settings);
    }
  }

  #mount(namespace, path, type = path.replace('auth/', '')) {
    return this.root.write(`${namespace}sys/${path.startsWith('auth/') ? '' : 'mounts/'}${path}`, { type });
  }

  async #fill(namespace) {
    const write = (path, data) => this.root.write(namespace + path, data);
    for (const mount of ['kv-v1', 'kv-v2']) await this.#mount(namespace, mount);
    for (const name of [SECRET, 'open', 'held', 'archive/unread']) await write(`kv-v1/${name}`, CONTENT);
    await write(`kv-v2/data/${SECRET}`, { data: CONTENT });
    await write(`kv-v2/metadata/${SECRET}`, { custom_metadata: { note: MARKERS.metadata } });
    await write('sys/policies/acl/marked/one', { policy: `path "${MARKERS.policy}" { capabilities = ["read"] }` });
    await write('identity/group/name/marked', { policies: 'marked/one' });
    for (const mount of ['auth/first', 'auth/second']) {
      await this.#mount(namespace, mount, 'approle');
      for (const type of ['service', 'batch'])
        await write(`${mount}/role/${type}`, {
          role_id: type,
          bind_secret_id: false,
          secret_id_bound_cidrs: '127.0.0.0/8',
          token_type: type,
          token_policies: ['base', 'guard'],
          token_no_default_policy: true,
        });
    }
    await write('auth/token/roles/job', {
      allowed_policies: 'base,guard',
      orphan: true,
      renewable: false,
      allowed_entity_aliases: 'job',
    });
    await write('auth/token/roles/person', { allowed_entity_aliases: '*' });
    for (const name of ['base', 'guard']) await this.writePolicy({ namespace, name, rules: [] });
    this.agents[namespace] = await registerAgent(this.root, namespace);
    const everything = { path: `${namespace}*`, capabilities: ALL };
    this.managers[namespace] = await this.person(namespace, 'manager', [everything]);
    this.requesters[namespace] = await this.person(namespace, 'requester', [{ ...everything, approval: true }]);
    await write('identity/group/name/managers', { member_entity_ids: [this.managers[namespace].entity] });
  }

  /** @param {import('./model/decide.mjs').Policy} policy */
  writePolicy(policy) {
    // Scenarios share the names of policies, and a write keeps the settings that it omits.
    const { settings = {} } = policy;
    return this.root.write(`${policy.namespace}sys/policies/acl/${policy.name}`, {
      policy: hclOf(policy),
      allow_slashes_in_identity_templates: false,
      allow_wildcards_in_identity_templates: false,
      ...(settings.expiration === undefined && { ttl: 0 }),
      ...settings,
    });
  }

  /** @returns {Promise<Client & {entity: string}>} a client with an entity, and with these rules alone */
  async person(namespace, name, rules) {
    await this.writePolicy({ namespace, name, rules });
    const data = { entity_alias: name, policies: [name], no_default_policy: true };
    const { auth } = await this.root.write(`${namespace}auth/token/create/person`, data);
    return Object.assign(new Client(this.leader, { token: auth.client_token }), { entity: auth.entity_id });
  }

  /** Runs `work` with a new audit log: reports would take longer with each seed on a shared one. */
  async audited(work) {
    const options = { file_path: join(this.cluster.folder, `audit-${this.#logs++}.log`) };
    await this.root.write('sys/audit/file', { type: 'file', options });
    try {
      return await work();
    } finally {
      await this.root.must(remove('sys/audit/file'));
    }
  }

  async stop() {
    this.link.resume();
    await this.cluster?.stop();
    await this.store?.close();
    await this.rotator?.close();
    this.link.close();
  }
}
