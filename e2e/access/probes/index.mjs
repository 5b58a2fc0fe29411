/** Probes: real requests that return or change a marker, each with the ordinary requests that it stands for. */
import { approvalProbes } from './approvals.mjs';
import { factorProbes } from './factors.mjs';
import { importProbes } from './imports.mjs';
import { kvProbes } from './kv.mjs';
import { listProbes } from './lists.mjs';
import { reportProbes } from './reports.mjs';
import { rotationProbes } from './rotations.mjs';
import { syncProbes } from './sync.mjs';
import { systemProbes } from './system.mjs';
import { transferProbes } from './transfers.mjs';

/**
 * @import {Request} from '../model/rules.mjs'
 * @import {Scenario} from '../plan.mjs'
 *
 * @typedef {object} Probe
 * @property {string} route as the route table names it
 * @property {string} [variant] tells the probes of one route apart
 * @property {Request} request
 * @property {Request[]} ordinary
 * @property {(scenario: Scenario, request: Request) => Promise<boolean>} reaches whether the marker was returned or changed
 * @property {(scenario: Scenario) => boolean} [allowed] by default, all of its requests must be permitted
 * @property {[string, (scenario: Scenario) => boolean]} [exception] one of model/exceptions.mjs, and when it applies
 * @property {boolean} [applies] false if this caller cannot send it
 * @property {boolean} [mayFail] it needs more than its requests, so only the control must reach the marker
 * @property {boolean} [isSlow] few seeds take it
 * @property {boolean} [hasNoMarker] `reaches` says only whether the handler ran
 */

/** A seed takes one probe of each set. @type {((traits: Scenario['traits']) => Probe[])[]} */
export const PROBE_SETS = [
  listProbes,
  transferProbes,
  systemProbes,
  reportProbes,
  (traits) => [...approvalProbes(traits), ...factorProbes(traits)],
  (traits) => [...kvProbes(traits), ...importProbes(traits)],
  syncProbes,
  rotationProbes,
];
