import { API_VERSION, BUILD_DATE, COFFER_VERSION, REPORTED_VERSION } from '@coffer/kernel';
import type { Command } from '../command.ts';

const version: Command = {
  name: 'version',
  synopsis: 'Prints the Coffer version',
  usage: '',
  help: 'Prints the version of this program.\n\n    $ vault version',
  flags: 'own',
  arguments: { min: 0, max: Number.POSITIVE_INFINITY },
  run({ print, program, args }) {
    // Vault knows no format here: what the environment says is for other commands.
    const asked = args.some((word) => /^--?format(=|$)/.test(word));
    if (!asked || !print.value({ version: COFFER_VERSION, api_version: API_VERSION })) {
      print.line(
        program === 'vault'
          ? `Vault v${REPORTED_VERSION} (coffer)${BUILD_DATE && `, built ${BUILD_DATE}`}`
          : `Coffer v${COFFER_VERSION} (Vault API ${API_VERSION})`,
      );
    }
    return 0;
  },
};

export const versionCommands: readonly Command[] = [version];
