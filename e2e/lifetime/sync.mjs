/** Secrets that are synced to a mock of GitHub throughout the events. */
import { eventually } from '../harness/program.mjs';
import { startStore } from '../sync/mocks/index.mjs';
import { ensure } from './violation.mjs';

const DESTINATION = 'sys/sync/destinations/gh/ci';
const SECRETS = ['API', 'DB'];
/** It is associated too, but somebody else has its name at the destination. */
const FOREIGN = 'FOREIGN';
const IN_DRILL = 'written in a drill';
const PAUSES = 'sync pauses exactly where writes may be lost';
/** A promotion in these is lossless only if the other site confirms the handover in time. */
const MAY_PAUSE = ['switchover', 'aborted-switchover', 'failback'];

export class SyncedSecrets {
  #world;
  #store;
  /** Each value that the destination has received. */
  #received = [];
  /** The number of requests to the destination before the event. */
  #requests = 0;
  #value;

  /** @param {import('./world.mjs').World} world */
  constructor(world) {
    this.#world = world;
  }

  async start() {
    this.#store = await startStore('gh', { writesMax: Infinity, readsMax: Infinity, hourlyMax: Infinity });
    this.#store.plant(copyOf(FOREIGN), 'planted');
    this.#store.intercept(({ phase, kind, name }) => {
      if (phase === 'after' && kind === 'write') this.#received.push(this.#store.value(name));
    });
  }

  async stop() {
    await this.#store?.close();
  }

  /** Once both sites support sync, and again if the state goes back to before that. */
  async setUp() {
    const root = this.#world.tenant();
    if (!this.#world.isConnected || (await isSetUp(root))) return;
    await root.once('POST', 'sys/mounts/synced', { type: 'kv-v2' });
    await root.write(DESTINATION, { ...this.#store.fields, secret_name_template: '{{.SecretPath}}_{{.SecretKey}}' });
    await writeAll(root, (this.#value = this.#world.newName()));
    for (const name of [...SECRETS, FOREIGN])
      await root.write(`${DESTINATION}/associations/set`, { ...sourceOf(name), adopt: name !== FOREIGN });
    await this.#converge();
  }

  /** Changes the secrets after an event. The other checks then give a faulty site time to send them. */
  async change() {
    const world = this.#world;
    const drill = world.tenant('', world.other);
    if (world.otherRole === 'drill' && (await isSetUp(drill))) await writeAll(drill, IN_DRILL);
    if (await isSetUp(world.tenant())) await writeAll(world.tenant(), (this.#value = world.newName()));
  }

  /** Resumes sync as the operator would. @param {string} event @param {string} variant */
  async check(event, variant) {
    const root = this.#world.tenant();
    if (!(await isSetUp(root))) return this.setUp();
    const restoresDrill = variant === 'drill-or-primary' && this.#world.otherRole === 'drill';
    const mustPause = event === 'disaster' || (event === 'restore' && !restoresDrill);
    const { needs_resume: isPaused } = await root.read('sys/sync/config');
    ensure(isPaused === mustPause || MAY_PAUSE.includes(event), PAUSES, `needs_resume is ${isPaused} after ${event}`);
    if (isPaused) {
      // The former primary may have checked its copies until the event.
      const sent = this.#store.requests.slice(this.#requests).filter(({ kind }) => kind !== 'read');
      ensure(sent.length === 0, 'paused sync sends nothing', sent.map(({ url }) => url).join(', '));
      await root.write('sys/sync/resume');
    }
    await this.#converge();
  }

  async #converge() {
    const store = this.#store;
    await eventually('synced copies converge', async () => {
      const rows = Object.values((await this.#world.tenant().read(`${DESTINATION}/associations`)).associated_secrets);
      const statusOf = (name) => rows.find((row) => row.secret_name === name)?.sync_status;
      const isCurrent = (name) => statusOf(name) === 'SYNCED' && store.value(copyOf(name)) === this.#value;
      const foreign = store.value(copyOf(FOREIGN));
      ensure(foreign === 'planted', 'a foreign secret survives sync', `it is ${foreign}`);
      ensure(!this.#received.includes(IN_DRILL), 'a drill syncs nothing', this.#received.join(', '));
      if (SECRETS.every(isCurrent) && statusOf(FOREIGN) === 'CLIENT_SIDE_ERROR') return true;
      throw new Error(JSON.stringify(rows));
    });
    this.#requests = store.requests.length;
  }
}

const copyOf = (name) => `${name}_VALUE`;
const sourceOf = (name) => ({ mount: 'synced', secret_name: name });

const isSetUp = async (tenant) => 'synced/' in (await tenant.read('sys/mounts'));

async function writeAll(tenant, value) {
  for (const name of [...SECRETS, FOREIGN]) await tenant.write(`synced/data/${name}`, { data: { value } });
}
