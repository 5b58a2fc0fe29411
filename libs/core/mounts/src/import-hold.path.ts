import { coreContext, hasRootToken, needRootToken } from '@coffer/core-authorizer';
import { defineCorePath } from '@coffer/core-define-part';
import { checkSourceId } from '@coffer/core-records';
import { field, invalidField, returns, schema } from '@coffer/sdk';
import type { Infer, PathDeclaration } from '@coffer/sdk';
import type { HeldMount } from './import-hold.ts';
import { acceptLeftBehind, nextLeftBehind, recordLeftBehind } from './import-left-behind.ts';
import { parsePlugin } from './import-plugins.ts';
import type { MountService } from './mount-service.ts';

const mountShape = {
  path: schema.string('Path of the mount.'),
  type: schema.string('Its type.'),
  accessor: schema.string('Its accessor.'),
  source: schema.string("ID of the import's source."),
};

const leftShape = {
  source: mountShape.source,
  component: schema.string('The mount, or other component of the import report.'),
  what: schema.string('The object, or kind of objects.'),
  count: schema.int('Their number.'),
  why: schema.string('Cause and consequence.'),
  remedy: schema.string('What to do about it.'),
};

const holdResponse = returns.data({
  held: schema.bool('Whether any mount is staged.'),
  mounts: schema.array('The staged mounts.', mountShape),
  cut_overs: schema.keyValues('Time of each cut-over, by source.'),
  unfinished: schema.strings('Sources whose last import is running, failed or was interrupted.').optional(),
  rejected: schema.record('Components with rejected objects, by source.', schema.strings()).optional(),
  left_behind: schema
    .array('What the sources served and Coffer does not, unless it was accepted.', leftShape)
    .optional(),
  left_behind_unknown: schema.strings('Sources of which no import has recorded that.').optional(),
});

const cutOverResponse = returns.data({
  mounts: schema.array('The mounts that were released.', mountShape),
});

const shown = ({ path, type, accessor, source }: HeldMount): Infer<typeof mountShape> => ({
  path,
  type,
  accessor,
  source,
});

/** The status of imports, and their cut-over. */
export const importHoldPaths: readonly PathDeclaration<MountService>[] = [
  defineCorePath('import-hold', {
    fields: {},
    help: { synopsis: 'Shows which imported mounts are staged, and which sources were cut over.' },
    rootNamespaceOnly: true,
    harmless: 'reads',
    read: {
      summary: 'Read which mounts are staged',
      response: holdResponse,
      handler: async ({ hold }: MountService, _fields, context) => {
        const left = await hold.leftBehind(hasRootToken(context));
        const unknown = await hold.unrecorded();
        const mounts = await hold.mounts();
        const times = [...(await hold.cutOvers())].map(([id, ms]) => [id, new Date(ms).toISOString()] as const);
        const [unfinished, rejected] = [await hold.unfinished(), await hold.rejected()];
        const data = { held: mounts.length > 0, mounts: mounts.map(shown), cut_overs: Object.fromEntries(times) };
        return {
          data: {
            ...data,
            ...(unfinished.length > 0 && { unfinished }),
            ...(rejected.size > 0 && { rejected: Object.fromEntries(rejected) }),
            ...(left.length > 0 && { left_behind: left }),
            ...(unknown.length > 0 && { left_behind_unknown: unknown }),
          },
        };
      },
    },
  }),
  defineCorePath('import-cut-over', {
    fields: {
      source: field.string('ID of the source to cut over from. Default: all sources with staged mounts.', {
        protection: 'safety-option',
      }),
      force: field.bool('Cut over although the last import is incomplete, objects stay behind, or a plugin fails.', {
        default: false,
      }),
    },
    help: {
      synopsis: 'Makes Coffer take over the staged mounts of an import.',
      description: 'From then on they revoke leases, rotate passwords and issue credentials. This cannot be undone.',
    },
    sudo: true,
    rootNamespaceOnly: true,
    update: {
      summary: 'Cut over',
      runs: 'active',
      response: cutOverResponse,
      handler: async ({ hold }: MountService, { source, force }, context) => {
        needRootToken(context, 'cut over');
        if (source !== undefined) checkSourceId('source', source);
        const { mounts, warnings } = await hold.cutOver(source, force);
        return { data: { mounts: mounts.map(shown) }, ...(warnings.length > 0 && { warnings }) };
      },
    },
  }),
  defineCorePath('import-check', {
    fields: {
      source: field.string('ID of the source. Default: all.'),
      plugins: field.commaStrings('Check only these plugins, each given as type/name[@version[@namespace]].'),
    },
    help: { synopsis: 'Returns the warnings of a cut-over in advance, and starts each plugin once on every node.' },
    sudo: true,
    rootNamespaceOnly: true,
    read: {
      summary: 'Check what a cut-over would leave unserved',
      runs: 'active',
      response: returns.data({
        problems: schema.strings('What stays behind, and the faults of plugins.'),
        plugin_fails: schema.bool('With plugins: one does not start, so a cut-over would be rejected.').optional(),
      }),
      handler: async ({ hold }: MountService, { source, plugins }, context) => {
        needRootToken(context, 'check an import');
        if (plugins?.length) {
          const problems = await hold.checkPlugins(plugins);
          const fails = problems.some(({ isFailure }) => isFailure);
          return { data: { problems: problems.map(({ message }) => message), ...(fails && { plugin_fails: true }) } };
        }
        const held = await hold.mounts(source);
        if (source !== undefined && held.length === 0 && !(await hold.cutOvers()).has(source))
          throw invalidField('source', 'expected the ID of a source that has staged mounts, or was cut over');
        return { data: { problems: await hold.warnings(source, held) } };
      },
    },
  }),
  defineCorePath('import-left-behind/:source', {
    fields: {
      source: field.name('ID of the source.'),
      accept: field.string('A component whose objects may stay behind at the cut-over. They can still be imported.'),
      items: field.slice('What stays behind. Written by "operator import".'),
      plugins: field.strings('With items: the external plugins that the imported objects need.', { default: [] }),
      dry_run: field.bool('With items: record nothing, and return those that would block a cut-over.', {
        default: false,
      }),
    },
    help: { synopsis: 'Records or accepts what an import has left behind.', description: 'Requires a root token.' },
    sudo: true,
    rootNamespaceOnly: true,
    update: {
      summary: 'Record or accept what stays behind',
      effect: 'ordinary',
      response: returns.data({ left_behind: schema.array('Only of a dry run.', leftShape) }, { optional: true }),
      handler: async ({ hold }: MountService, { source, accept, items, plugins, dry_run: isDryRun }, context) => {
        needRootToken(context, 'record or accept what stays behind');
        checkSourceId('source', source);
        plugins.forEach(parsePlugin);
        const { transaction } = coreContext(context);
        const record = items && (await nextLeftBehind(transaction, source, items, plugins));
        if (isDryRun) {
          if (!record || accept !== undefined) throw invalidField('dry_run', 'expected items, and no accept');
          return { data: { left_behind: hold.unresolved(record).map((item) => ({ source, ...item })) } };
        }
        if (record) recordLeftBehind(transaction, source, record);
        if (!record || accept !== undefined) await acceptLeftBehind(transaction, source, accept ?? '');
        return undefined;
      },
    },
  }),
];
