import { definePath } from '@coffer/sdk';
import type { PathDeclaration, Response } from '@coffer/sdk';
import type { CompatibilityState } from './compatibility.ts';

/** `sys/compatibility`: the state of the node that receives the request. */
export const compatibilityPath = (state: () => CompatibilityState): PathDeclaration<unknown> =>
  definePath('compatibility', {
    fields: {},
    help: { synopsis: 'Reports whether this node keeps the behavior of 0.3, and why.' },
    rootNamespaceOnly: false,
    onSecondary: 'serve',
    read: {
      summary: 'Read the compatibility setting in effect',
      runs: 'local',
      handler: (): Response => {
        const { enabled, reason } = state();
        return { data: { enabled, reason } };
      },
    },
  });
