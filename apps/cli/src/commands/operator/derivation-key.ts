import type { Data } from '@coffer/api-types';
import type { Command } from '../../command.ts';
import { withErrorPrefix } from '../../command-error.ts';
import { titledTable } from '../../output/table.ts';
import { confirm } from './import-confirm.ts';

const EFFECT = 'revoke all batch tokens and their leases, and end all web UI sessions';

export const derivationKey: Command = {
  name: 'operator derivation-key',
  synopsis: 'Shows and rotates the derivation key',
  usage: '[options]',
  help: 'Audit chains, sessions and batch tokens get their keys from it.\n\n    $ vault operator derivation-key',
  http: true,
  output: 'format',
  flags: [
    { name: 'rotate', kind: 'bool', help: `Add a version, ${EFFECT}.` },
    { name: 'yes', kind: 'bool', help: 'Do not ask for confirmation.' },
  ],
  arguments: { min: 0, max: 0 },
  async run(context) {
    const { client, flags, print } = context;
    const rotates = flags.bool('rotate');
    if (rotates) await confirm(context, `rotate the key, ${EFFECT}`, `Rotate the key, ${EFFECT}?`);
    const sent = client.send({ method: rotates ? 'POST' : 'GET', path: 'sys/rotate/derivation-key' });
    const response = await withErrorPrefix(`Error ${rotates ? 'rotating' : 'reading'} the derivation key`, sent);
    const status = (response?.data ?? {}) as Data<'GET sys/rotate/derivation-key'>;
    if (print.value(status)) return 0;
    print.line(titledTable(['Version', 'Installed'], [[String(status.version), status.install_time]]));
    print.line([`\n${rotates ? 'Replaced' : 'A rotation replaces'} the keys of:`, ...status.replaced].join('\n  '));
    print.line(['\nNot those of:', ...status.not_replaced].join('\n  '));
    return 0;
  },
};
