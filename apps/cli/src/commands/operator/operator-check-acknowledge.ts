import type { Command } from '../../command.ts';
import { withErrorPrefix } from '../../command-error.ts';

const acknowledge: Command = {
  name: 'operator check acknowledge',
  synopsis: 'Accepts the current findings of a production check',
  usage: '[options] CODE',
  help:
    'The check no longer affects the exit code, until it has a new finding. -reason is required, and says why the ' +
    'findings are accepted.\n\n' +
    '    $ vault operator check acknowledge -reason="PostgreSQL has its own backups" backup',
  http: true,
  flags: [{ name: 'ttl', kind: 'duration', help: 'How long the acknowledgement lasts. Default: until it is removed.' }],
  arguments: { min: 1, max: 1 },
  async run({ client, flags, args: [code = ''], print }) {
    const body = { reason: flags.text('reason'), ttl: flags.text('ttl') };
    const sent = client.send({ method: 'POST', path: `sys/checks/acknowledgements/${code}`, body });
    await withErrorPrefix('Error acknowledging the check', sent);
    print.line(`Success! Acknowledged the current findings of: ${code}`);
    return 0;
  },
};

const unacknowledge: Command = {
  name: 'operator check unacknowledge',
  synopsis: 'Removes the acknowledgement of a production check',
  usage: '[options] CODE',
  help: 'The check affects the exit code again.\n\n    $ vault operator check unacknowledge backup',
  http: true,
  arguments: { min: 1, max: 1 },
  async run({ client, args: [code = ''], print }) {
    const sent = client.send({ method: 'DELETE', path: `sys/checks/acknowledgements/${code}` });
    await withErrorPrefix('Error removing the acknowledgement', sent);
    print.line(`Success! Removed the acknowledgement (if it existed) of: ${code}`);
    return 0;
  },
};

export const acknowledgeCommands: readonly Command[] = [acknowledge, unacknowledge];
