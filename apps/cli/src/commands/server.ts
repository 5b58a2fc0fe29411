import type { Command } from '../command.ts';
import type { FlagSpec } from '../flags.ts';

/** The server reads them (`apps/server/src/settings/server-flags.ts`). */
const FLAGS: readonly FlagSpec[] = [
  { name: 'config', kind: 'texts', help: 'A configuration file, or a directory of them; may be given several times.' },
  { name: 'test', kind: 'bool', help: 'Check the configuration and exit.' },
  {
    name: 'recovery',
    kind: 'bool',
    help: 'Start in recovery mode, which serves only sys/raw, to repair storage; see docs/operations/runbooks.md.',
  },
  { name: 'log-level', kind: 'text', help: 'Log level: "trace", "debug", "info", "warn" or "error".' },
  { name: 'log-format', kind: 'text', help: 'Log format: "standard" or "json".' },
  { name: 'log-file', kind: 'text', help: 'File to append the log to.' },
  { name: 'log-rotate-bytes', kind: 'int', help: 'Size at which the log file is rotated.' },
  { name: 'log-rotate-duration', kind: 'text', help: 'Age at which the log file is rotated. The default is 24h.' },
  { name: 'log-rotate-max-files', kind: 'int', help: 'Number of rotated log files to keep; 0 keeps all, -1 none.' },
  { name: 'dev', kind: 'bool', help: 'Start a development server: unsealed, with a known root token.' },
  { name: 'dev-root-token-id', kind: 'text', help: 'The root token of a development server.' },
  {
    name: 'dev-listen-address',
    kind: 'text',
    help: 'Listen address of a development server. The default is 127.0.0.1:8200.',
  },
  { name: 'dev-tls', kind: 'bool', help: 'Start a development server with TLS and generated certificates.' },
  { name: 'dev-tls-cert-dir', kind: 'text', help: 'Directory for the generated certificates.' },
  { name: 'dev-tls-san', kind: 'texts', help: 'Additional DNS name or IP address for the generated certificate.' },
  { name: 'dev-no-store-token', kind: 'bool', help: 'Do not store the root token in the token helper.' },
  {
    name: 'dev-plugin-dir',
    kind: 'text',
    help: 'Plugin directory of a development server; all plugins in it are registered.',
  },
  { name: 'dev-no-kv', kind: 'bool', help: 'Do not mount secret/.' },
  { name: 'dev-kv-v1', kind: 'bool', help: 'Mount secret/ as version 1 of KV.' },
  {
    name: 'dev-data',
    kind: 'text',
    help: 'Data directory of a development server. By default, data is kept in memory.',
  },
];

/** Whether a command line starts a server, and has no flags but the server's: none asks for help, or for a format. */
export function isPlainServerStart([command, ...words]: readonly string[]): boolean {
  const isOwn = (word: string): boolean => FLAGS.some(({ name }) => name === /^--?([^=]*)/.exec(word)?.[1]);
  return command === 'server' && words.every((word) => !word.startsWith('-') || isOwn(word));
}

/** @param args what follows `server`. @returns the exit code */
export async function startServer(args: readonly string[]): Promise<number> {
  // first, since loading the server takes a while
  const { surviveSignals } = await import('@coffer/server/signals');
  surviveSignals();
  const { restoreCodeCache } = await import('@coffer/server/restore-code-cache');
  restoreCodeCache();
  const { runServer } = await import('@coffer/server');
  return runServer(args);
}

const server: Command = {
  name: 'server',
  synopsis: 'Start a Coffer server',
  usage: '[options]',
  help: 'Starts a server that serves API requests.\n\n    $ vault server -config=/etc/coffer/coffer.hcl\n\nA development server keeps everything in memory (or in the directory that -dev-data names) and starts unsealed:\n\n    $ vault server -dev -dev-root-token-id="root"',
  flags: 'own',
  describedFlags: FLAGS,
  arguments: { min: 0, max: Number.POSITIVE_INFINITY },
  run: ({ args }) => startServer(args),
};

export const serverCommands: readonly Command[] = [server];
