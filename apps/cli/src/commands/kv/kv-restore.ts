import type { Command } from '../../command.ts';
import { withErrorPrefix } from '../../command-error.ts';
import { showTransferred, transferFlags, transferredIn } from './kv-transfer.ts';
import { SILENCE_MS_MAX } from '../operator/operator-snapshot.ts';

const restore: Command = {
  name: 'kv restore',
  synopsis: 'Restores individual secrets from a snapshot',
  usage: '[options] SNAPSHOT PATH [TO]',
  help: 'Restores a secret, with its versions and metadata, from a snapshot of this cluster. A path that ends with "/" restores all secrets under it. Other data is not changed.\n\n    $ vault kv restore -dry-run raft.snap secret/app/db\n    $ vault kv restore raft.snap secret/app/db secret/app/db-before',
  http: true,
  output: 'format',
  flags: transferFlags,
  completes: [undefined, 'kv-path', 'kv-path'],
  arguments: { min: 2, max: 3, text: '2 or 3' },
  async run({ args, client, flags, print }) {
    const [bodyFile = '', path = '', to] = args;
    const isPreview = flags.bool('dry-run');
    const cas = flags.text('cas');
    const query = {
      path,
      ...(to === undefined ? {} : { to }),
      overwrite: String(flags.bool('force')),
      ...(cas === undefined ? {} : { cas }),
      dry_run: String(isPreview),
    };
    const answer = await withErrorPrefix(
      'Error: nothing was restored',
      client.send({ method: 'POST', path: 'sys/secrets/recover', query, bodyFile, timeoutMsMin: SILENCE_MS_MAX }),
    );
    const secrets = transferredIn(answer?.data);
    if (print.value(secrets)) return 0;
    if (isPreview) showTransferred(print, secrets);
    else print.line(`Success! Secrets restored: ${String(secrets.length)}`);
    return 0;
  },
};

export const kvRestoreCommands: readonly Command[] = [restore];
