/** The sites of one run, the systems around them, and what their operator knows. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SeededRandom } from '../../../libs/testing/dist/sim/seeded-random.js';
import { Site } from '../../harness/sites.mjs';
import { Ledger } from '../ledger.mjs';
import { Tenant } from '../tenant.mjs';
import { RealClock, SimulatedClock } from './clock.mjs';
import { connectEngineTo } from './database-driver.mjs';
import { Database } from './database.mjs';
import { Network } from './network.mjs';
import { OutsideCalls } from './outside-calls.mjs';
import { replaceWorkOf } from './thread-work.mjs';
import { Volumes } from './volumes.mjs';

export class World {
  /** It has the audit log and the exports. */
  folder = mkdtempSync(join(tmpdir(), 'coffer-simulation-'));
  /** @type {Site} the site that clients use */
  site;
  /** Of that site. */
  ledger = new Ledger();
  /** @type {Site | undefined} */
  secondary;
  /** @type {{ledger: Ledger, backup: object} | undefined} what the secondary has, while its link is cut */
  replica;
  /** @type {import('../disturbances/lost-writes.mjs').Loss | undefined} */
  loss;
  /** @type {{archive: Buffer, ledger: Ledger}} the latest snapshot */
  backup;
  /** @type {Site[]} all that were started */
  sites = [];
  /** @type {Map<string, Tenant>} by namespace */
  tenants = new Map();
  outside = new OutsideCalls();
  /** @type {Map<string, {stepsLeft: number, startMs: number, end(): unknown}>} those that last, by name */
  disturbances = new Map();
  /** Whether the cluster has had time to finish its background work since the last disturbance. */
  isSettled = true;
  /** Whether clients lose the first response to each request, and send it again. */
  losesResponses = false;
  /** The nodes that a load balancer would leave out, since they failed a request. */
  avoidedNodes = new Set();
  /** @type {Set<string>} every secret value so far */
  secrets = new Set();
  /** @type {{source: string, text: string}[]} errors, events and exports */
  outputs = [];
  /** @type {Set<string>} the database users and API keys that only a site knew which was then lost */
  lostNames = new Set();
  /** The number of restores, copies and disasters so far. */
  rollbacks = 0;
  restores = 0;
  /** Set for the check that follows a restore or a copy, before any repair. */
  hasJustRolledBack = false;
  /** Stops the systems that features have started. */
  resources = new AsyncDisposableStack();
  #names = 0;

  /**
   * @param {object} options
   * @param {number} options.seed
   * @param {boolean} options.isReal runs the shipped program and PostgreSQL
   * @param {import('../features/index.mjs').Feature[]} options.features
   * @param {Record<string, import('../features/index.mjs').Kind>} options.kinds
   */
  constructor({ seed, isReal, ...options }) {
    Object.assign(this, { isReal, ...options });
    this.random = new SeededRandom(seed);
    this.clock = this.own(isReal ? new RealClock() : new SimulatedClock());
  }

  /** @param {{nodes: number, namespaces: string[]}} places of the site and the tenants */
  async start({ nodes, namespaces }) {
    if (this.isReal) {
      const { Postgresql } = await import('./postgresql.mjs');
      this.database = this.own(await Postgresql.start());
    } else {
      this.database = new Database();
      this.network = this.own(new Network());
      this.volumes = this.own(new Volumes());
      connectEngineTo(this);
    }
    this.site = await this.startSite(nodes);
    this.operator = new Tenant(this, '', this.site.cluster.token);
    for (const namespace of namespaces) this.tenants.set(namespace, new Tenant(this, namespace));
  }

  /** @param {number} nodes @param {string} [sealKey] without one, the seal is Shamir */
  async startSite(nodes, sealKey) {
    const simulated = (node) => ({ clock: this.clock, random: this.random.fork(), replaceWork: replaceWorkOf(node) });
    const runtime = this.isReal ? undefined : simulated;
    const site = await Site.start({ nodes, balanced: true, sealKey, auditFolder: this.folder, runtime });
    Object.assign(site, { name: `site-${this.sites.push(site)}`, sealKey });
    this.secrets.add(site.cluster.token).add(site.cluster.keys[0]);
    return site;
  }

  /** Whether nothing excuses the failure of a valid request. */
  get isUndisturbed() {
    return this.isSettled && this.disturbances.size === 0 && !this.losesResponses && !this.loss;
  }

  /** @template {{stop(): unknown}} T @param {T} resource @returns {T} it is stopped with the world */
  own(resource) {
    return this.resources.adopt(resource, () => resource.stop());
  }

  /** No name is the prefix of another. */
  newName(prefix = 'item') {
    return `${prefix}-${String(++this.#names).padStart(4, '0')}`;
  }

  /** It looks generated, so that searches take it for a credential. */
  newSecret() {
    const secret = `S3${this.random.base62(26)}`;
    this.secrets.add(secret);
    return secret;
  }

  /** Ends the disturbances of these names, by default all. @param {string[]} [names] */
  async heal(names = [...this.disturbances.keys()]) {
    for (const name of names) {
      const disturbance = this.disturbances.get(name);
      this.disturbances.delete(name);
      await disturbance?.end();
    }
    this.avoidedNodes.clear();
  }

  async stop() {
    this.outside.onBoundary = () => undefined;
    this.network?.heal();
    await Promise.all(this.sites.map((site) => site.kill()));
    for (const site of this.sites) site.balancer.close();
    await this.resources.disposeAsync();
  }

  removeFiles() {
    for (const site of this.sites) site.cluster.remove();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
