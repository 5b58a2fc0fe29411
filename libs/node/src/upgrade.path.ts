import { defineCorePath } from '@coffer/core-define-part';
import { returns, schema } from '@coffer/sdk';
import type { PathDeclaration } from '@coffer/sdk';
import type { FormatKeeper } from './format-keeper.ts';
import type { NodeParts } from './node-parts.ts';
import { DATA_FORMAT } from './version.ts';

const statusResponse = returns.data({
  data_format: schema.int('The format that the cluster writes.'),
  supported_data_format: schema.int('The newest format of the active node.'),
  finalized: schema.bool('Whether the two are the same.'),
  held_by: schema.strings('Nodes and secondaries that have `hold_data_format` set.'),
  waiting_for: schema.strings('Nodes and secondaries that are down, or run an older release.'),
});

const MARKED =
  'this storage has held the new data format, so the previous release cannot start on it. To go back, restore a ' +
  'snapshot into an empty cluster of that release';

/** `sys/upgrade/…`: the data format of the cluster. */
export function upgradePaths(
  formats: Pick<FormatKeeper, 'status' | 'finalize'>,
  markedFormat: NodeParts['markedFormat'],
): readonly PathDeclaration<unknown>[] {
  return [
    defineCorePath('upgrade/status', {
      fields: {},
      help: { synopsis: 'Reports the data format in use, and the nodes and sites that keep it from being raised.' },
      onSecondary: 'serve',
      read: {
        summary: 'Read the upgrade status',
        runs: 'active',
        response: statusResponse,
        handler: async () => {
          const { format, heldBy, waitingFor } = await formats.status();
          const isMarked = format < DATA_FORMAT && (await markedFormat?.()) === DATA_FORMAT;
          return {
            ...(isMarked && { warnings: [MARKED] }),
            data: {
              data_format: format,
              supported_data_format: DATA_FORMAT,
              finalized: format >= DATA_FORMAT,
              held_by: heldBy,
              waiting_for: waitingFor,
            },
          };
        },
      },
    }),
    defineCorePath('upgrade/finalize', {
      fields: {},
      help: {
        synopsis: 'Raises the data format to that of this release. Earlier releases cannot use the data afterwards.',
      },
      sudo: true,
      effect: 'site',
      onSecondary: 'serve',
      update: {
        summary: 'Finalize the upgrade',
        response: returns.empty,
        handler: async (): Promise<undefined> => {
          await formats.finalize();
        },
      },
    }),
  ];
}
