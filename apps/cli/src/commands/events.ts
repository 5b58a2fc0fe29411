import type { Command } from '../command.ts';
import { withErrorPrefix } from '../command-error.ts';

const subscribe: Command = {
  name: 'events subscribe',
  synopsis: 'Subscribe to events',
  usage: '[options] EVENT-TYPE',
  help: "Prints events as they happen, one JSON object per line, until Ctrl-C. In the type, * is a wildcard.\n\n    $ vault events subscribe kv-v2/data-write\n    $ vault events subscribe -namespaces=ns1 -filter='operation != \"data-write\"' 'kv*'",
  http: true,
  flags: [
    { name: 'timeout', kind: 'duration', value: 'duration', help: 'Exit after this duration.' },
    {
      name: 'namespaces',
      kind: 'texts',
      value: 'string',
      help: 'Child namespaces to include; * is a wildcard. May be given several times.',
    },
    {
      name: 'filter',
      kind: 'text',
      value: 'string',
      help: 'Filter expression, such as data_path == secret/data/app.',
    },
  ],
  arguments: { min: 1, max: 1 },
  async run({ client, flags, args, print }) {
    const [type = ''] = args;
    const filter = flags.text('filter');
    const query = { json: 'true', namespaces: flags.texts('namespaces'), ...(filter ? { filter } : {}) };
    const timeoutMs = Number((flags.duration('timeout') ?? 0n) / 1_000_000n);
    const request = { method: 'GET', path: `sys/events/subscribe/${type}`, query } as const;
    const receiver = {
      onMessage: (message: Buffer) => print.text(message.toString('utf8')),
      ...(timeoutMs > 0 ? { signal: AbortSignal.timeout(timeoutMs) } : {}),
    };
    await withErrorPrefix('Error subscribing to events', client.receive(request, receiver), 1);
    return 0;
  },
};

export const eventsCommands: readonly Command[] = [subscribe];
