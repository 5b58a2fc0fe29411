/** The agent's lease renewal for other programs, without the rest of the agent. */
export { pause } from './pause.ts';
export { keepLease } from './secrets/keep-lease.ts';
export { isOfStaticRole, isSameRotation } from './secrets/lease-timing.ts';
