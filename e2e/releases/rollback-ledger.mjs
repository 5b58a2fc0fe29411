/** Secrets, tokens, policies, entities, held writes and synced copies, with what each must do. */
import assert from 'node:assert/strict';
import { eventually } from '../harness/program.mjs';
import { startStore } from '../sync/mocks/index.mjs';

const READ = 'capabilities = ["read"]';
const POLICIES = {
  reader: `path "kv/*" { ${READ} }`,
  creator: `path "auth/token/create*" { capabilities = ["update", "sudo"] }
    path "kv/*" { ${READ}, allowed_client_cidrs = ["192.0.2.0/24"] }`,
  requester: `path "kv/held/*" {
    capabilities = ["create", "update"]
    control_group = { factor "f" { identity { group_names = ["approvers"], approvals = 1 } } }
  }`,
  approver: 'path "sys/control-group/*" { capabilities = ["update"] }',
};
const LIST_POLICY = 'path "kv/list" { capabilities = ["create", "update"], allowed_parameters = { a = ["x", "y"] } }';
const DESTINATION = 'sys/sync/destinations/gh/ci';

/** What both programs write in turn, and what must hold of it on either. */
export class Ledger {
  #site;
  #store;
  /** The KV secrets that are synced. */
  #synced = [];
  #logins = {};
  #checks = [];
  /** Make the running release store earlier records again. */
  #rewrites = [];
  #held = [];

  static async start(site) {
    const ledger = new Ledger();
    ledger.#site = site;
    await site.cluster.mountKv();
    await site.must('PUT', 'kv/guarded', { a: 'b' });
    await site.must('POST', 'sys/auth/userpass', { type: 'userpass' });
    for (const [name, policy] of Object.entries(POLICIES)) await site.must('PUT', `sys/policy/${name}`, { policy });
    for (const name of ['requester', 'approver']) {
      await site.must('POST', `auth/userpass/users/${name}`, { password: 'p', policies: name });
      ledger.#logins[name] = (await site.must('POST', `auth/userpass/login/${name}`, { password: 'p' })).auth;
    }
    const member_entity_ids = [ledger.#logins.approver.entity_id];
    await site.must('POST', 'identity/group', { name: 'approvers', member_entity_ids });
    await ledger.#startSync();
    return ledger;
  }

  async close() {
    await this.#store?.close();
  }

  async writeSecret(node) {
    const path = `kv/secret-${this.#checks.length}`;
    await this.#site.must('PUT', path, { path }, { node });
    this.#checks.push(async (send) => assert.deepEqual((await send('GET', path)).body.data, { path }));
  }

  async write() {
    for (const rewrite of this.#rewrites) await rewrite();
    for (let count = 0; count < 10; count++) await this.writeSecret();
    await this.#writeTokens();
    await this.#writePolicy();
    await this.#mergeEntities();
    await this.#holdWrite();
    await this.#syncSecrets();
  }

  /** On each node. @returns {Promise<number>} how many checks passed */
  async check(site = this.#site) {
    for (const node of site.nodes) {
      const send = (method, path, body, token = site.cluster.token) =>
        site.request(method, path, body, { node, token });
      for (const check of this.#checks) await check(send);
    }
    return site.nodes.length * this.#checks.length;
  }

  /** On this build, last. A held write still notices that its object has changed. */
  async releaseHeldWrites() {
    for (const rewrite of this.#rewrites) await rewrite();
    for (const { path, token, accessor } of this.#held) {
      const approver = { token: this.#logins.approver.client_token };
      const review = await this.#site.must('POST', 'sys/control-group/review', { accessor }, approver);
      assert.deepEqual(
        review.data.changes.map(({ key }) => key),
        ['by'],
      );
      await this.#site.must('PUT', path, { by: 'another' });
      const { body } = await this.#site.request('POST', 'sys/wrapping/unwrap', undefined, { token });
      assert.match(String(body.errors), /changed/);
      assert.equal((await this.#site.must('GET', path)).data.by, 'another');
    }
  }

  /** Creates a user, or creates it again. @returns {Promise<string[]>} a service token and a batch token of that user */
  async tokensOfUser(name) {
    const tokens = [];
    for (const type of ['service', 'batch']) {
      const user = { password: 'p', token_policies: 'reader', token_type: type };
      await this.#site.must('POST', `auth/userpass/users/${name}`, user);
      const { auth } = await this.#site.must('POST', `auth/userpass/login/${name}`, { password: 'p' });
      tokens.push(auth.client_token);
    }
    return tokens;
  }

  /** Asserts the status with which each node responds to a read with each token. */
  async assertReads(tokens, expected) {
    for (const node of this.#site.nodes)
      for (const token of tokens) {
        const { status } = await this.#site.request('GET', 'kv/guarded', undefined, { node, token });
        assert.equal(status, expected, node.id);
      }
  }

  async #startSync() {
    this.#store = await startStore('gh', { writesMax: Infinity });
    await this.#site.must('POST', 'sys/mounts/apps', { type: 'kv-v2' });
    await this.#site.must('POST', DESTINATION, this.#store.fields);
  }

  async #associate(name) {
    await this.#site.must('POST', `apps/data/${name}`, { data: { key: name } });
    await this.#site.must('POST', `${DESTINATION}/associations/set`, { mount: 'apps', secret_name: name });
  }

  /** Each program updates and removes the copies that the other made, and makes no second one. */
  async #syncSecrets() {
    const round = this.#held.length;
    const removed = this.#synced.pop();
    if (removed)
      await this.#site.must('POST', `${DESTINATION}/associations/remove`, { mount: 'apps', secret_name: removed });
    for (const name of [`kept-${round}`, `removed-${round}`]) {
      await this.#associate(name);
      this.#synced.push(name);
    }
    for (const name of this.#synced)
      await this.#site.must('POST', `apps/data/${name}`, { data: { key: `${name}/${round}` } });
    await eventually('the copies are current', async () => {
      const values = this.#store.names().map((name) => this.#store.value(name));
      assert.deepEqual(
        values.sort(),
        this.#synced.map((name) => `${name}/${round}`),
      );
      return true;
    });
  }

  async #token(fields, options) {
    return (await this.#site.must('POST', 'auth/token/create', fields, options)).auth.client_token;
  }

  async #writeTokens() {
    const creator = await this.#token({ policies: ['creator'] });
    for (const type of ['service', 'batch']) {
      const token = await this.#token({ policies: ['reader'], type, no_parent: true }, { token: creator });
      if (type === 'service') this.#rewrites.push(() => this.#site.must('POST', 'auth/token/renew', { token }));
      this.#checks.push(async (send) => {
        assert.equal((await send('GET', 'auth/token/lookup-self', undefined, token)).status, 200);
        assert.equal((await send('GET', 'kv/guarded', undefined, token)).status, 403);
      });
    }
    const revoked = await this.#token({ policies: ['reader'] });
    await this.#site.must('POST', 'auth/token/revoke', { token: revoked });
    this.#checks.push(async (send) => assert.equal((await send('GET', 'kv/guarded', undefined, revoked)).status, 403));
  }

  async #writePolicy() {
    const name = `list-${this.#checks.length}`;
    await this.#site.must('PUT', `sys/policy/${name}`, { policy: LIST_POLICY });
    const token = await this.#token({ policies: [name] });
    this.#checks.push(async (send) => {
      assert.equal((await send('PUT', 'kv/list', { a: 'x' }, token)).status, 204);
      assert.equal((await send('PUT', 'kv/list', { a: ['x', 'y'] }, token)).status, 204);
    });
  }

  async #mergeEntities() {
    const create = async () => (await this.#site.must('POST', 'identity/entity', {})).data.id;
    const [to, from] = [await create(), await create()];
    const path = `identity/entity/id/${to}`;
    await this.#site.must('POST', 'identity/entity/merge', { to_entity_id: to, from_entity_ids: [from] });
    this.#rewrites.push(() => this.#site.must('POST', path, { metadata: { round: String(this.#held.length) } }));
    this.#checks.push(async (send) => assert.deepEqual((await send('GET', path)).body.data.merged_entity_ids, [from]));
  }

  async #holdWrite() {
    const path = `kv/held/${this.#held.length}`;
    const as = (name) => ({ token: this.#logins[name].client_token });
    await this.#site.must('PUT', path, { by: 'root' });
    const { token, accessor } = (await this.#site.must('PUT', path, { by: 'requester' }, as('requester'))).wrap_info;
    this.#held.push({ path, token, accessor });
    this.#rewrites.push(() => this.#site.must('POST', 'sys/control-group/authorize', { accessor }, as('approver')));
    this.#checks.push(async (send) => {
      const { data } = (await send('POST', 'sys/control-group/request', { accessor })).body;
      assert.equal(data.request_path, path);
      assert.doesNotMatch(JSON.stringify(data), /"target"/);
    });
  }
}
