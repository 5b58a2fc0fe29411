/** Two sites, PostgreSQL, and what their operator knows about them. */
import { randomBytes } from 'node:crypto';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { GoogleSigning } from '../../libs/testing/dist/clouds/index.js';
import { commandWithOwnLogs, logsOf } from '../harness/own-logs.mjs';
import { Site } from '../harness/sites.mjs';
import { RELEASE_TIMING } from '../releases/releases.mjs';
import { SiteClock } from './clock.mjs';
import { Database } from './database.mjs';
import { Ledger } from './ledger.mjs';
import { SyncedSecrets } from './sync.mjs';
import { NAMESPACES, Tenant } from './tenant.mjs';

/** @typedef {{command: string[], format: number}} Program */

export const newSealKey = () => randomBytes(32).toString('hex');

export class World {
  folder = mkdtempSync(join(tmpdir(), 'coffer-lifetime-'));
  /** Each node sees a directory of its own here. */
  auditFolder = join(this.folder, 'audit');
  /** @type {Site} the site that must serve */
  primary;
  /** @type {Site} */
  other;
  /** @type {Site | undefined} a performance secondary, which joins after the last event */
  region;
  /** @type {'secondary' | 'drill' | 'lost'} */
  otherRole = 'secondary';
  isCut = false;
  isStrict = false;
  /** Of the primary. */
  ledger = new Ledger();
  /** @type {{archive: Buffer, ledger: Ledger}} the latest snapshot */
  backup;
  /** @type {{ledger: Ledger, backup: object, isDiverged?: boolean} | undefined} the other site's state, while it receives nothing */
  replica;
  /** What the last disaster cost, until the failback. */
  loss;
  /** @type {{namespace: string, type: string, token: string}[]} issued in drills */
  drillTokens = [];
  sync = new SyncedSecrets(this);
  #names = 0;

  /** @param {import('./plan.mjs').Plan} plan @param {Program} subject the program under test */
  constructor(plan, subject) {
    Object.assign(this, { plan, subject });
  }

  /** @param {Program} program */
  async start(program) {
    this.kms = await new GoogleSigning().open();
    await this.sync.start();
    this.database = await Database.start();
    this.primary = await this.startSite('a', program, this.plan.shamirSite === 'a' ? undefined : newSealKey());
    this.other = await this.startSite('b', program, this.plan.shamirSite === 'b' ? undefined : newSealKey());
  }

  /** @param {string} name @param {Program} program @param {string} [sealKey] without one, the seal is Shamir */
  async startSite(name, program, sealKey, nodes = 3) {
    const { auditFolder } = this;
    const jumps = this.plan.steps.some(({ event }) => event === 'clock-jump');
    const clock = jumps ? new SiteClock(join(this.folder, `${name}.clock`)) : undefined;
    const site = await Site.start({
      env: clock?.env,
      nodes,
      balanced: true,
      sealKey,
      auditFolder,
      command: this.commandOf(program),
      ...(Number.isFinite(program.format) && RELEASE_TIMING),
    });
    return Object.assign(site, { name, program, sealKey, clock });
  }

  /** @param {Program} program */
  commandOf({ command }) {
    return commandWithOwnLogs(command, this.auditFolder);
  }

  /** Faults of the previous release before its upgrade are not faults of the program under test. */
  runsSubject(site) {
    return site.program === this.subject;
  }

  get isConnected() {
    return this.otherRole === 'secondary' && !this.isCut;
  }

  /** Those that run. */
  get sites() {
    return this.otherRole === 'lost' ? [this.primary] : [this.primary, this.other];
  }

  /** The site that a variant names. @param {string} variant */
  siteOf(variant) {
    return variant === 'other' ? this.sites.at(-1) : this.primary;
  }

  swapRoles() {
    [this.primary, this.other] = [this.other, this.primary];
  }

  tenant(namespace = '', site = this.primary) {
    return new Tenant(this, namespace, site);
  }

  /** The root namespace first. */
  tenants(site = this.primary) {
    return NAMESPACES.map((namespace) => this.tenant(namespace, site));
  }

  /** No name is the prefix of another. */
  newName() {
    return `item-${String(++this.#names).padStart(5, '0')}`;
  }

  /** @param {boolean} keepsLogs leaves the server and audit logs in `folder` */
  async stop(keepsLogs) {
    for (const site of [this.primary, this.other, this.region].filter(Boolean)) {
      await site.kill();
      for (const node of keepsLogs ? site.cluster.nodes : []) {
        cpSync(node.logFile, join(this.folder, `${site.name}-${node.id}.log`));
        cpSync(logsOf(node), join(this.auditFolder, `${site.name}-${node.id}`), { recursive: true });
      }
      await site.stop();
    }
    await this.database?.stop();
    await this.kms?.close();
    await this.sync.stop();
    if (!keepsLogs) rmSync(this.folder, { recursive: true, force: true });
  }
}
