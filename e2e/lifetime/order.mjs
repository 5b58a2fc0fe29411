/** The operator events, and the orders in which they can occur. */

export const UPGRADE = 'rolling-upgrade';

/** Each event with its variants. `other` is the site that is not the primary, or the primary while that site is lost. */
export const VARIANTS = {
  restart: ['primary', 'other', 'active-node'],
  [UPGRADE]: ['secondary-first', 'rollback'],
  'key-rotation': ['all-keys'],
  rekey: ['primary', 'other'],
  'seal-migration': ['primary', 'other'],
  snapshot: ['primary', 'other'],
  restore: ['primary', 'drill-or-primary'],
  'cut-link': ['both-ways'],
  switchover: ['planned'],
  'aborted-switchover': ['connected', 'cut-before', 'cut-after'],
  disaster: ['sudden', 'cut-before'],
  failback: ['switch-back', 'stay'],
  drill: ['secondary'],
  'log-rotation': ['plain', 'gzip'],
  'namespace-lock': ['red', 'blue'],
  'mount-move': ['kv', 'transit', 'pki'],
  'incident-response': ['red', 'blue'],
  'disk-damage': ['active-log', 'standby-table', 'other'],
  'clock-jump': ['primary', 'other'],
};

export const EVENTS = Object.keys(VARIANTS);

/** These are slow, so they test only this build. */
const AFTER_UPGRADE = ['disk-damage', 'clock-jump'];

const NEED_BOTH_SITES = ['cut-link', 'switchover', 'aborted-switchover', 'disaster', 'drill'];

/** @param {string[]} events */
export const isSiteLost = (events) => events.lastIndexOf('disaster') > events.lastIndexOf('failback');

/** @param {string[]} before @param {string} event */
export function canFollow(before, event) {
  if (event === UPGRADE) return ![UPGRADE, ...AFTER_UPGRADE].some((other) => before.includes(other));
  return isSiteLost(before) ? !NEED_BOTH_SITES.includes(event) : event !== 'failback';
}

/** @param {string[]} events */
export const canOccur = (events) => events.every((event, at) => canFollow(events.slice(0, at), event));
