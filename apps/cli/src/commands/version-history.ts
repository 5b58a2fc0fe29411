import type { Command } from '../command.ts';
import { CommandError, withErrorPrefix } from '../command-error.ts';
import { titledTable } from '../output/table.ts';
import type { KeyInfo } from '@coffer/api-types';

type Version = KeyInfo<'LIST sys/version-history'>;

const versionHistory: Command = {
  name: 'version-history',
  synopsis: 'Prints the version history of the target Vault server',
  usage: '',
  help: 'Prints the versions that a cluster has run, oldest first.\n\n    $ vault version-history',
  http: true,
  output: 'format',
  arguments: { min: 0, max: 0 },
  async run({ client, print }) {
    const answer = await withErrorPrefix(
      'Error reading version history',
      client.send({ method: 'GET', path: 'sys/version-history', query: { list: 'true' } }),
    );
    const { keys, key_info: info } = answer?.data ?? {};
    if (!answer || !Array.isArray(keys)) throw new CommandError('Invalid response returned from Vault');
    if (print.format !== 'table') return print.secret(answer);
    const known = (info ?? {}) as Readonly<Record<string, Version>>;
    const rows = keys.map(String).map((version) => {
      const { timestamp_installed: installed = '', commit_date: commit, build_date: build } = known[version] ?? {};
      return [version, installed, commit || build || ''];
    });
    print.line(titledTable(['Version', 'Installation Time', 'Commit Date'], rows));
    return 0;
  },
};

export const versionHistoryCommands: readonly Command[] = [versionHistory];
