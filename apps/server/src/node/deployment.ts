import { ignoredProtectionOf } from '@coffer/config';
import type { Finding } from '@coffer/core-api';
import type { NodeParts } from '@coffer/node';
import { withOpens } from '../listeners/listeners.ts';
import { restartFindings, thisProgram } from '../process/installation.ts';
import { readSystemFile, swapWarning } from '../process/swap.ts';
import type { ReadSystemFile } from '../process/swap.ts';
import type { ListenerSettings, ServerSettings } from '../settings/settings.ts';

const addressOf = ({ listener: { socket, host, port } }: ListenerSettings): string =>
  socket?.path ?? `${host}:${String(port)}`;

export function processFindings(uid: number | undefined, read: ReadSystemFile): readonly Finding[] {
  const findings: Finding[] = uid === 0 ? [{ message: 'The server runs as root.' }] : [];
  const dumpFilter = read('/proc/self/coredump_filter');
  if (dumpFilter === undefined)
    findings.push({ isUnknown: true, message: 'This system does not report swap and core dumps in /proc.' });
  else if (Number.parseInt(dumpFilter, 16) !== 0) findings.push({ message: 'A core dump would include its memory.' });
  if (swapWarning(read) !== undefined) findings.push({ message: 'Its memory can be written to swap.' });
  return findings;
}

export const deploymentOf = (settings: ServerSettings): NodeParts['deployment'] => ({
  isDev: settings.isDev ?? false,
  dataDirectory: settings.storage.kind === 'raft' ? settings.storage.path : undefined,
  plaintextListeners: settings.listeners.filter(({ listener }) => !listener.tls && !listener.socket).map(addressOf),
  ignoredProtections: (settings.ignoredProtections ?? []).map((note) => ignoredProtectionOf(note).message),
  unauthenticatedAccess: () =>
    settings.listeners.flatMap((listener) =>
      [...new Set(withOpens(listener, () => settings.opens ?? []).opens)]
        // A listener for Prometheus is a supported setup.
        .filter((opening) => opening !== 'unauthenticated-metrics')
        .map((opening) => ({ message: `The listener ${addressOf(listener)} allows ${opening}.` })),
    ),
  processFindings: () => processFindings(process.geteuid?.(), readSystemFile),
  restartFindings: () => restartFindings(thisProgram),
});
