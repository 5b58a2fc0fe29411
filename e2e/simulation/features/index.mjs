/**
 * The table of features, in the order of their set-up.
 *
 * @import {Entry} from '../ledger.mjs'
 * @import {Tenant} from '../tenant.mjs'
 *
 * @typedef {object} Action
 * @property {Record<string, string[]>} [args] the values of each argument
 * @property {(tenant: Tenant, args: object) => Promise<false | 'rejected' | void>} run returns false if it had nothing
 *   to act on, and `REJECTED` if Coffer has rejected it
 * @property {number} [weight] how often it is drawn, by default 2
 * @property {boolean} [callsOut] it changes another system, so disturbances interrupt it more often
 * @property {boolean} [isAtomic] no disturbance begins within it
 * @property {boolean} [worksWhileLocked] it leaves a namespace locked
 * @property {boolean} [isSimulatedOnly] it cannot run with real processes
 *
 * @typedef {object} Kind Of entry in the ledger.
 * @property {(tenant: Tenant, entry: Entry) => Promise<void>} [check] holds at any time
 * @property {(tenant: Tenant, entry: Entry) => Promise<void>} [converge] holds once nothing is disturbed for a while
 * @property {(now: Entry, before: Entry | undefined, isComplete: boolean) => Entry | undefined} [afterRestore] by
 *   default, what the snapshot has. An incomplete restore may have kept nothing
 * @property {(now: Entry, before?: Entry) => Entry | undefined} [afterDisaster] by default, what the secondary has
 *
 * @typedef {object} Feature
 * @property {string} name
 * @property {string[]} covers the core's parts and the plugins whose records its actions write
 * @property {boolean} [isOptional] a run sets it up only if it has one of its actions
 * @property {string[]} [needs] optional features
 * @property {Record<string, Action>} actions
 * @property {Record<string, Kind>} [kinds]
 * @property {(world: import('../world/world.mjs').World) => Promise<void>} [setUpCluster]
 * @property {(tenant: Tenant) => Promise<void>} [setUp]
 * @property {(tenant: Tenant, token: import('../model/tokens.mjs').Token) => Promise<unknown>} [obtain] gets what a
 *   client would with that token, so that each later withdrawal has something to end
 * @property {(tenant: Tenant) => void} [afterStep] sends no request
 * @property {(tenant: Tenant) => Promise<void>} [repair] what the runbooks say after a restore or a disaster
 * @property {(tenant: Tenant) => Promise<void>} [finish] checks what only the end of a run can show
 */
import { approvals } from './approvals.mjs';
import { exportFeature } from './export.mjs';
import { grants } from './grants.mjs';
import { identity } from './identity.mjs';
import { incidents } from './incidents.mjs';
import { kv } from './kv.mjs';
import { leases } from './leases.mjs';
import { logins } from './logins.mjs';
import { mounts } from './mounts.mjs';
import { namespaces } from './namespaces.mjs';
import { offboarding } from './offboarding.mjs';
import { outputs } from './outputs.mjs';
import { pki } from './pki.mjs';
import { policies } from './policies.mjs';
import { projects } from './projects.mjs';
import { quotas } from './quotas.mjs';
import { rotations } from './rotations.mjs';
import { staticRoles } from './static-roles.mjs';
import { sync } from './sync.mjs';
import { time } from './time.mjs';
import { tokens } from './tokens.mjs';
import { transit } from './transit.mjs';

/** @type {Feature[]} */
export const FEATURES = [
  namespaces,
  mounts,
  policies,
  kv,
  logins,
  tokens,
  identity,
  leases,
  staticRoles,
  projects,
  approvals,
  transit,
  pki,
  rotations,
  sync,
  incidents,
  offboarding,
  exportFeature,
  quotas,
  grants,
  time,
  outputs,
];

/** @type {Record<string, Action & {feature: string}>} */
export const ACTIONS = Object.fromEntries(
  FEATURES.flatMap(({ name: feature, actions }) =>
    Object.entries(actions).map(([name, action]) => [name, { ...action, feature }]),
  ),
);

/** @type {Record<string, Kind>} */
export const KINDS = Object.assign({}, ...FEATURES.map(({ kinds }) => kinds));

/** @param {import('../steps.mjs').Step[]} steps @returns {Feature[]} those that the steps need */
export function featuresFor(steps) {
  const acting = FEATURES.filter(({ actions }) => steps.some(({ name }) => Object.hasOwn(actions, name)));
  const needed = acting.flatMap(({ name, needs = [] }) => [name, ...needs]);
  return FEATURES.filter(({ name, isOptional }) => !isOptional || needed.includes(name));
}
