import type { ApiResponse } from '@coffer/api-client';
import type { Command } from '../../command.ts';
import { CommandError, isNotFound, withErrorPrefix } from '../../command-error.ts';

const PATH = 'sys/secrets/search';
const PAGE = 1000;

/** `kv search`: all pages, one after the other. */
/** A search that finds nothing is a 404, which may have warnings. */
function emptyResult(error: unknown): ApiResponse {
  if (isNotFound(error)) return error.body;
  throw error;
}

const search: Command = {
  name: 'kv search',
  synopsis: 'Finds secrets by path and custom metadata',
  usage: '[options] [TEXT]',
  help: 'Searches all KV mounts for secrets whose path contains TEXT, ignoring case. Without TEXT, all secrets match. Only secrets that the token may list or read are returned. Secret values are never searched.\n\n    $ vault kv search billing\n    $ vault kv search -path=secret/team -custom-metadata=owner=ann',
  http: true,
  output: 'format',
  flags: [
    {
      name: 'path',
      kind: 'text',
      completes: 'kv-folder',
      value: 'string',
      help: 'Search only under this path prefix, which starts with the mount path.',
    },
    {
      name: 'custom-metadata',
      kind: 'map',
      value: 'key=value',
      help: 'Custom metadata to match, as key=value; an empty value matches any. May be given several times.',
    },
    { name: 'limit', kind: 'int', value: 'int', help: 'Maximum number of results. The default is no limit.' },
  ],
  arguments: { min: 0, max: 1 },
  async run({ args, client, flags, print }) {
    const custom = flags.map('custom-metadata');
    const limit = flags.int('limit') ?? Number.POSITIVE_INFINITY;
    if (limit < 1) throw new CommandError('-limit must be 1 or more', 1);
    const query = {
      ...(args[0] ? { text: args[0] } : {}),
      ...(flags.text('path') ? { path: flags.text('path') ?? '' } : {}),
      ...(Object.keys(custom).length > 0 ? { custom_metadata: JSON.stringify(custom) } : {}),
    };
    const keys: string[] = [];
    let isComplete = true;
    for (let after = ''; keys.length < limit;) {
      const wanted = Math.min(PAGE, limit - keys.length);
      const page = { ...query, limit: String(wanted), ...(after === '' ? {} : { after }) };
      const answer = await withErrorPrefix(
        'Error searching',
        client.send({ method: 'GET', path: PATH, query: page }).catch(emptyResult),
      );
      const found = (answer?.data?.keys ?? []) as readonly string[];
      keys.push(...found);
      // Its only warnings name the mounts that it had to skip.
      if (answer?.warnings?.length) isComplete = false;
      after = found.at(-1) ?? '';
      if (found.length < wanted) break;
    }
    if (!isComplete) {
      print.keys({ data: { keys } });
      throw new CommandError('The result is incomplete: some mounts were not searched');
    }
    if (keys.length === 0 && print.format === 'table')
      throw new CommandError('No secret found that the token may see', 2);
    return print.keys({ data: { keys } });
  },
};

export const kvSearchCommands: readonly Command[] = [search];
