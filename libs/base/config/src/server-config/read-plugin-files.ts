import { ConfigError } from '@coffer/hcl';
import { optional } from './optional.ts';
import type { BlockReader } from './reader.ts';
import type { ServerConfig } from './server-config.ts';

const UID = 'plugin_file_uid';
const MODE = 'plugin_file_permissions';

/**
 * The owner and mode of plugin files. Earlier releases started with any mode and with the user -1, so these cause a
 * warning, not an error. An invalid mode still turns the check on, and permits nothing.
 *
 * @throws ConfigError
 */
export function readPluginFiles(reader: BlockReader): Pick<ServerConfig, 'pluginFileUid' | 'pluginFileMode' | 'notes'> {
  const uid = reader.int(UID, { min: -1, max: Number.MAX_SAFE_INTEGER });
  const mode = modeOf(reader);
  const noMode =
    'expected an octal file mode, such as "0775"; plugin files that group or others may write are rejected';
  return {
    ...optional('pluginFileUid', uid === -1 ? undefined : uid),
    ...optional('pluginFileMode', mode === 'invalid' ? 0 : mode),
    notes: [
      ...(uid === -1 ? reader.withoutEffect(UID, 'expected a user ID from 0 up') : []),
      ...(mode === 'invalid' ? reader.withoutEffect(MODE, noMode) : []),
    ],
  };
}

/** Without the setuid, setgid and sticky bits, which do not say who may write. */
function modeOf(reader: BlockReader): number | 'invalid' | undefined {
  try {
    const text = reader.text(MODE);
    if (!text) return undefined;
    const [, octal] = /^(?:0o|0*)([0-7]{1,4})$/.exec(text) ?? [];
    return octal === undefined ? 'invalid' : Number.parseInt(octal, 8) & 0o777;
  } catch (error) {
    if (error instanceof ConfigError) return 'invalid';
    throw error;
  }
}
