import type { Command } from '../command.ts';
import { withErrorPrefix } from '../command-error.ts';
import { UsageError } from '../flags.ts';

const LEVELS = ['trace', 'debug', 'info', 'warn', 'error'];
const FORMATS = ['standard', 'json'];

/** @throws UsageError, as Vault says it */
function oneOf(what: string, text: string, known: readonly string[]): string {
  const lower = text.toLowerCase();
  if (!known.includes(lower))
    throw new UsageError(`${lower} is an unknown log ${what}. Valid log ${what}s are: [${known.join(' ')}]`);
  return lower;
}

const monitor: Command = {
  name: 'monitor',
  synopsis: 'Stream log messages from a server',
  usage: '[options]',
  help: "Streams the log of a server until Ctrl-C. The level can be more verbose than the server's own log level.\n\n    $ vault monitor -log-level=debug",
  http: true,
  flags: [
    { name: 'log-level', kind: 'text', value: 'string', help: `Minimum log level: ${LEVELS.join(', ')}.` },
    { name: 'log-format', kind: 'text', value: 'string', help: 'Log format: "standard" or "json".' },
  ],
  arguments: { min: 0, max: 0 },
  async run({ client, flags, print }) {
    const query = {
      log_level: oneOf('level', flags.text('log-level') ?? 'info', LEVELS),
      log_format: oneOf('format', flags.text('log-format') ?? 'standard', FORMATS),
    };
    // An empty line says that the connection lives.
    const show = (piece: Buffer): void => print.text(piece.toString('utf8').replace(/^\n+/, ''));
    await withErrorPrefix(
      'Error starting monitor',
      client.transfer({ method: 'GET', path: 'sys/monitor', query, onAnswer: show }),
      1,
    );
    return 0;
  },
};

export const monitorCommands: readonly Command[] = [monitor];
