import { coreContext } from '@coffer/core-authorizer';
import { defineCorePath } from '@coffer/core-define-part';
import { ENTERPRISE_EDITION_RECORD, IMPORT_PENDING, encodeJson, parseFrozen } from '@coffer/core-records';
import { IDS_MAX, badRequest, field, returns } from '@coffer/sdk';
import type { PathDeclaration, RequestContext, Response } from '@coffer/sdk';
import { checkSource, importLogPaths, logStatus } from './import-log.path.ts';

/** By the part that came along: when it had, in milliseconds since 1970. */
type Journal = Readonly<Record<string, number>>;

const JOURNAL = 'core/import/';

const parseJournal = (bytes: Uint8Array): Journal => parseFrozen(bytes) as Journal;

const journalOf = async (source: string, context: RequestContext): Promise<Journal> =>
  (await coreContext(context).transaction.getParsed(JOURNAL + source, parseJournal)) ?? {};

async function pendingOf(source: string, context: RequestContext): Promise<Readonly<Record<string, unknown>>> {
  const { transaction } = coreContext(context);
  const prefix = `${IMPORT_PENDING}${source}/`;
  const keys = await transaction.keys({ from: prefix, to: `${prefix}\u{10ffff}` });
  const parts = keys.map(
    async (key) => [key.slice(prefix.length), await transaction.getParsed(key, parseFrozen)] as const,
  );
  return Object.fromEntries(await Promise.all(parts));
}

/**
 * `sys/import/…`: which parts of which server came along. They are not taken over again: what was deleted here since
 * would come back.
 */
export const importPaths: readonly PathDeclaration<unknown>[] = [
  defineCorePath('import/:source', {
    fields: {
      source: field.name('ID of the source cluster.'),
      part: field.string('Name of a component that was imported. Later imports do not retry what was rejected of it.', {
        default: '',
      }),
      community: field.bool(
        'Instead of part: the source is not Vault Enterprise, so the cluster stops reporting +ent.',
      ),
      pending: field.strings(
        'Digests of the objects of the component that were rejected. Later imports retry only these.',
        {
          itemsMax: IDS_MAX,
          default: [],
        },
      ),
    },
    help: { synopsis: 'Records what "operator import" has imported.' },
    sudo: true,
    rootNamespaceOnly: true,
    read: {
      summary: 'Read the import journal',
      handler: async (_: unknown, { source }, context): Promise<Response> => {
        const times = Object.entries(await journalOf(source, context)).map(([part, timeMs]) => [
          part,
          new Date(timeMs).toISOString(),
        ]);
        const [parts, pending] = [Object.fromEntries(times) as unknown, await pendingOf(source, context)];
        const isEnterprise = (await coreContext(context).transaction.get(ENTERPRISE_EDITION_RECORD)) !== undefined;
        return { data: { parts, pending, reports_enterprise: isEnterprise, ...(await logStatus(source, context)) } };
      },
    },
    update: {
      summary: 'Record a component as imported',
      response: returns.empty,
      handler: async (_: unknown, { source, part, pending, community }, context): Promise<undefined> => {
        checkSource(source);
        const { transaction } = coreContext(context);
        if (community) transaction.delete(ENTERPRISE_EDITION_RECORD);
        if (community && part === '') return;
        if (part === '') throw badRequest('missing part');
        const pendingKey = `${IMPORT_PENDING}${source}/${part}`;
        if (pending.length > 0) {
          transaction.put(pendingKey, encodeJson(pending));
          return;
        }
        transaction.delete(pendingKey);
        const journal = { ...(await journalOf(source, context)), [part]: context.nowMs };
        transaction.put(JOURNAL + source, encodeJson(journal));
      },
    },
  }),
  ...importLogPaths,
];
