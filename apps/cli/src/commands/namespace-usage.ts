import type { Command } from '../command.ts';
import { CommandError, withErrorPrefix } from '../command-error.ts';
import { titledTable } from '../output/table.ts';
import { bytesText } from './operator/operator-raft-status.ts';
import type { Data } from '@coffer/api-types';

type Quota = { readonly path: string } & Readonly<Record<`max_${string}`, number>>;

type Usage = Data<'GET sys/quotas/usage'>;

function rowOf(resource: string, used: number | null, quotas: readonly Quota[]): string[] {
  const amount = resource === 'storage_bytes' ? bytesText : String;
  const limits = quotas.flatMap((quota) => {
    const limit = quota[`max_${resource}`] ?? -1;
    return limit < 0 ? [] : [`${amount(limit)} (${quota.path})`];
  });
  return [resource, used === null ? 'unknown' : amount(used), limits.join(', ') || 'none'];
}

/** `namespace usage`. */
export const namespaceUsage: Command = {
  name: 'namespace usage',
  synopsis: 'Show the usage and tenant quotas of a namespace',
  usage: '[options] [PATH]',
  help:
    'Shows what the current namespace or a child uses, including its descendants, and the limits that apply.\n\n' +
    '    $ vault namespace usage ns1\n\nTo change a limit, in the root namespace:\n\n' +
    '    $ vault write sys/quotas/tenant/ns1 max_mounts=100',
  http: true,
  output: 'format',
  completes: 'namespace',
  arguments: { min: 0, max: 1 },
  async run({ client, args: [child = ''], print }) {
    const path = [...child.split('/').filter(Boolean), 'sys/quotas/usage'].join('/');
    const response = await withErrorPrefix('Error reading namespace usage', client.send({ method: 'GET', path }));
    if (!response?.data) throw new CommandError('Namespace not found');
    if (print.value(response.data)) return 0;
    const { usage, quotas } = response.data as Usage;
    const rows = Object.entries(usage).map(([resource, used]) => rowOf(resource, used, quotas));
    print.line(titledTable(['Resource', 'Used', 'Limit'], rows));
    return 0;
  },
};
