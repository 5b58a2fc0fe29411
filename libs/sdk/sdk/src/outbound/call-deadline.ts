const deadlines = new WeakMap<AbortSignal, number>();

/** For the core: notes when it will abort the signal of a call, in milliseconds of the monotonic clock. */
export function noteDeadline(signal: AbortSignal, deadlineMs: number): void {
  deadlines.set(signal, deadlineMs);
}

/**
 * When the core stops waiting for the call that got this signal, in milliseconds of the monotonic clock. What fails
 * later is not heard: an engine that gives up before can say which server was silent. Undefined for other signals.
 */
export function deadlineOf(signal: AbortSignal): number | undefined {
  return deadlines.get(signal);
}
