import { coreContext, encodeJson, parseFrozen } from '@coffer/core-api';
import { badRequest, definePath, field } from '@coffer/sdk';
import type { PathDeclaration, RequestContext, Response } from '@coffer/sdk';

/** By the part that came along: when it had, in milliseconds since 1970. */
type Journal = Readonly<Record<string, number>>;

const JOURNAL = 'core/import/';
const SOURCE = /^[\w-]{1,64}$/;

const parseJournal = (bytes: Uint8Array): Journal => parseFrozen(bytes) as Journal;

const journalOf = async (source: string, context: RequestContext): Promise<Journal> =>
  (await coreContext(context).transaction.getParsed(JOURNAL + source, parseJournal)) ?? {};

/**
 * `sys/import/…`: which parts of which server came along. They are not taken over again: what was deleted here since
 * would come back.
 */
export const importPaths: readonly PathDeclaration<unknown>[] = [
  definePath('import/:source', {
    fields: {
      source: field.name('Id of the cluster that the data is from.'),
      part: field.string('A part that came along as a whole.', { default: '' }),
    },
    help: { synopsis: 'Remembers what "operator import" took over.' },
    sudo: true,
    rootNamespaceOnly: true,
    read: {
      summary: 'The parts that came along',
      handler: async (_: unknown, { source }, context): Promise<Response> => {
        const times = Object.entries(await journalOf(source, context)).map(([part, timeMs]) => [
          part,
          new Date(timeMs).toISOString(),
        ]);
        return { data: { parts: Object.fromEntries(times) as unknown } };
      },
    },
    update: {
      summary: 'Note a part',
      handler: async (_: unknown, { source, part }, context): Promise<undefined> => {
        if (!SOURCE.test(source)) throw badRequest('source: expected the id of a cluster');
        if (part === '') throw badRequest('missing part');
        const journal = { ...(await journalOf(source, context)), [part]: context.nowMs };
        coreContext(context).transaction.put(JOURNAL + source, encodeJson(journal));
      },
    },
  }),
];
