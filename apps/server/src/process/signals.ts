import type { Log } from '@coffer/kernel';
import { nameProcess } from './process-name.ts';

/**
 * Signals that end a process unless it handles them, and that people and programs send for other reasons than to end
 * it. A server that ends needs its key holders. Not here: SIGINT, SIGTERM and SIGQUIT, which ask for the end, and
 * faults (SIGSEGV, SIGABRT …), after which no program should go on.
 */
const HARMLESS = [
  'SIGUSR1',
  'SIGUSR2',
  'SIGHUP',
  'SIGALRM',
  'SIGVTALRM',
  'SIGPROF',
  'SIGIO',
  'SIGPWR',
  'SIGSTKFLT',
  'SIGXCPU',
] as const satisfies readonly NodeJS.Signals[];

/** To be called before all else: from then on, none of these signals ends the process, and `pidof` finds it. */
export function surviveSignals(): void {
  // A handler of Node's own opens a debugger for SIGUSR1 unless there is another.
  for (const signal of HARMLESS) process.on(signal, () => undefined);
  nameProcess();
}

/** These ask for the end. */
export const ENDS = ['SIGINT', 'SIGTERM', 'SIGQUIT'] as const satisfies readonly NodeJS.Signals[];

/**
 * Has a process that is told to end tidy up, while nothing else heeds that yet: what hangs on its `exit` is done.
 *
 * @returns calls it off
 */
export function exitWhenTold(): () => void {
  const exit = (): void => process.exit(0);
  for (const signal of ENDS) process.on(signal, exit);
  return () => {
    for (const signal of ENDS) process.off(signal, exit);
  };
}

/**
 * SIGUSR2 writes to the log how the process is, as Vault's servers write a trace. Counts and sizes only: traces,
 * reports and heaps hold secrets.
 *
 * @param requestsInFlight how many requests are served at the moment
 */
export function describeOnSignal(log: Log, requestsInFlight: () => number): void {
  process.on('SIGUSR2', () => {
    const { rss, heapUsed, external } = process.memoryUsage();
    const resources = new Map<string, number>();
    for (const kind of process.getActiveResourcesInfo()) resources.set(kind, (resources.get(kind) ?? 0) + 1);
    log.info('SIGUSR2: process status', {
      uptimeSeconds: Math.floor(process.uptime()),
      residentBytes: rss,
      heapBytes: heapUsed,
      externalBytes: external,
      requestsInFlight: requestsInFlight(),
      resources: Object.fromEntries(resources),
    });
  });
}
