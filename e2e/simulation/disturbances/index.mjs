/**
 * The table of disturbances.
 *
 * @import {World} from '../world/world.mjs'
 *
 * @typedef {object} Disturbance
 * @property {Record<string, string[]>} [args]
 * @property {(world: World, args: object) => Promise<(() => unknown) | false | void>} [start] returns what ends it if
 *   it lasts, and false if it had nothing to act on
 * @property {(world: World, action: () => Promise<void>) => Promise<void>} [around] in the place of `start`
 * @property {boolean} [canInterrupt] it may begin within an action
 * @property {string[]} [within] the only actions that it may interrupt or surround
 * @property {boolean} [endsWithStep] it ends before the step's checks, whatever `lasts` says
 * @property {string[]} [excludes] those that end before it begins
 * @property {boolean} [needsPeers] it needs a cluster of three nodes
 * @property {string[]} [concerns] the features that depend most on what it disturbs. A seed that draws it has them too
 * @property {boolean} [isRoutine] it harms nothing, and is left out of the table of pairs
 * @property {boolean} [isSimulatedOnly] it cannot run with real processes
 * @property {number} [weight] how often it is drawn, by default 2
 */
import { AUDIT_LOG_EVENTS } from './audit-log.mjs';
import { KEY_CHANGES } from './keys.mjs';
import { MACHINE_FAULTS } from './machines.mjs';
import { NODE_FAULTS } from './nodes.mjs';
import { REPLICATION_EVENTS } from './replication.mjs';
import { RESTORES } from './restores.mjs';

/** @type {Record<string, Disturbance>} */
export const DISTURBANCES = {
  ...NODE_FAULTS,
  ...MACHINE_FAULTS,
  ...RESTORES,
  ...REPLICATION_EVENTS,
  ...KEY_CHANGES,
  ...AUDIT_LOG_EVENTS,
};
