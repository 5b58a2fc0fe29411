import { processTable } from './process-table.ts';

const IS_WINDOWS = process.platform === 'win32';
const FROM_TERMINAL: readonly NodeJS.Signals[] = ['SIGINT', 'SIGQUIT', 'SIGWINCH'];
export const CAUGHT_SIGNALS: readonly NodeJS.Signals[] = IS_WINDOWS
  ? ['SIGINT', 'SIGBREAK', 'SIGHUP']
  : [...FROM_TERMINAL, 'SIGTERM', 'SIGHUP', 'SIGUSR1', 'SIGUSR2', 'SIGALRM'];

/** Catches the signals that are meant for a child process. @returns a function that ends this */
export function catchSignals(listener: (signal: NodeJS.Signals) => void): () => void {
  for (const signal of CAUGHT_SIGNALS) process.on(signal, listener);
  return () => {
    for (const signal of CAUGHT_SIGNALS) process.off(signal, listener);
  };
}

/**
 * Whether a child has received this signal too: a terminal sends Ctrl-C to all its foreground processes. Node does not
 * tell the sender, so `kill -INT` of a foreground process is taken for Ctrl-C.
 */
export const isFromTerminal = (signal: NodeJS.Signals): boolean =>
  IS_WINDOWS ||
  (FROM_TERMINAL.includes(signal) &&
    processTable().some(({ pid, isForeground }) => pid === process.pid && isForeground));
