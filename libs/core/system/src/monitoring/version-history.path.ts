import { defineCorePath } from '@coffer/core-define-part';
import { listResponse } from '@coffer/sdk';
import type { PathDeclaration } from '@coffer/sdk';
import { versionsOf } from './version-history.ts';
import { versionsResponse } from '../responses.ts';

/** `sys/version-history`. */
export const versionHistoryPaths: readonly PathDeclaration<unknown>[] = [
  defineCorePath('version-history', {
    fields: {},
    help: { synopsis: 'The versions that this cluster has run, oldest first.' },
    rootNamespaceOnly: false,
    list: {
      summary: 'List the version history',
      response: versionsResponse,
      handler: async (_: unknown, _fields, { view }) => {
        const versions = await versionsOf(view);
        const info = Object.fromEntries(
          versions.map(({ version, installedMs, previous, buildDate }) => [
            version,
            {
              previous_version: previous,
              timestamp_installed: new Date(installedMs).toISOString(),
              build_date: buildDate,
              commit_date: buildDate,
            },
          ]),
        );
        return listResponse(
          versions.map(({ version }) => version),
          info,
        );
      },
    },
  }),
];
