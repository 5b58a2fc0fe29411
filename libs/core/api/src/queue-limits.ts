import type { QueueLimits } from '@coffer/kernel';

/**
 * For logins that wait: some hundred at once from one address are a CI host or an ingress. Clients of Vault give up
 * after 60 seconds. With bodies of 64 KiB, they hold a quarter of what a node holds for clients.
 */
export const LOGINS_WAITING: QueueLimits = { lengthMax: 1000, waitMsMax: 45_000 };

/** For expensive requests that run one at a time. Short, since others may wait for what a queued request has read. */
export const EXPENSIVE_WAITING: QueueLimits = { lengthMax: 100, waitMsMax: 10_000 };
