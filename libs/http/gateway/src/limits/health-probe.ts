/** What kubelets, load balancers and `coffer status` request. */
const PROBE_PATH = /^\/(?:health\/|v1\/sys\/(?:health|seal-status)\b)/;
/** Enough for a method and each of these paths. */
const PREFIX_BYTES = 32;

export const isProbePath = (path: string): boolean => PROBE_PATH.test(path);

/** @param message the start of a request that is not parsed yet */
export const isProbeRequest = (message: Buffer): boolean =>
  isProbePath(message.toString('latin1', 0, PREFIX_BYTES).split(' ')[1] ?? '');
