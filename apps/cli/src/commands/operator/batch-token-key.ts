import type { Command } from '../../command.ts';
import { withErrorPrefix } from '../../command-error.ts';
import { titledTable } from '../../output/table.ts';
import type { Data } from '@coffer/api-types';

const PATH = 'sys/rotate/batch-token-key';

export const batchTokenKey: Command = {
  name: 'operator batch-token-key',
  synopsis: 'Shows, rotates and retires the keys of batch tokens',
  usage: '[options]',
  help:
    'Lists the versions of the key that encrypts batch tokens. With both flags, it revokes all batch tokens.' +
    '\n\n    $ vault operator batch-token-key -rotate',
  http: true,
  output: 'format',
  flags: [
    { name: 'rotate', kind: 'bool', help: 'Add a version. Existing tokens stay valid.' },
    {
      name: 'retire',
      kind: 'bool',
      help: 'Delete all versions but the newest, which revokes their tokens and leases.',
    },
  ],
  arguments: { min: 0, max: 0 },
  async run({ client, flags, print }) {
    const send = async (action: string, method: 'GET' | 'POST', path: string): Promise<object> => {
      const response = await withErrorPrefix(`Error ${action} the batch token key`, client.send({ method, path }));
      return response?.data ?? {};
    };
    let status = flags.bool('rotate') ? await send('rotating', 'POST', PATH) : undefined;
    if (flags.bool('retire')) status = await send('retiring', 'POST', `${PATH}/retire`);
    status ??= await send('reading', 'GET', PATH);
    if (print.value(status)) return 0;
    const { keys } = status as Data<'GET sys/rotate/batch-token-key'>;
    const rows = keys.map((key) => [String(key.version), key.creation_time ?? 'n/a', key.rotation_time ?? 'n/a']);
    print.line(titledTable(['Version', 'Created', 'Rotated'], rows));
    return 0;
  },
};
