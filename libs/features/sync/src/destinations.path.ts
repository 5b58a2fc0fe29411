import { TAKE_OVER } from '@coffer/core-api';
import type { CoreRemoval, CoreRequestContext, IndirectAccess } from '@coffer/core-api';
import { coreContext } from '@coffer/core-authorizer';
import { defineCorePath } from '@coffer/core-define-part';
import { countKeys } from '@coffer/core-records';
import { forEachSharing, loopShare } from '@coffer/kernel';
import { RequestError, badRequest, field, returns, schema } from '@coffer/sdk';
import type { JsonObject, PathDeclaration, RequestContext, ResponseOf, ResponseWith } from '@coffer/sdk';
import { DESTINATION_TYPES } from '@coffer/secret-store';
import type { DestinationDeclaration } from '@coffer/secret-store';
import { forget, idPages, isAlmostRemoved, readAssociation, readConfig } from './association-store.ts';
import type { SyncDeps } from './deps.ts';
import {
  DESTINATION,
  changedField,
  checkOptions,
  guardCredentials,
  mergeSettings,
  namingOf,
  optionFields,
  shownDestination,
} from './destination-settings.ts';
import { removalWarnings } from './left-copies.ts';
import { destinationObject } from './owned-objects.ts';
import { ownerPauseOf } from './owner-pause.ts';
import { shortHash } from './plan.ts';
import { configuredBy, destinations, parseSourceId, sources } from './records.ts';
import type { Association, Destination, Target } from './records.ts';
import { changeEach, requestRefresh } from './refresh.ts';
import { checkName, checkType, destinationFields, viewOf } from './route-fields.ts';
import { isRestricted, mountOf, requireRead } from './source.ts';
import type { SyncService } from './sync-service.ts';

/** In one namespace. */
const DESTINATIONS_MAX = 1000;
const REMOVED_TAGS_MAX = 100;

const response = returns.data(DESTINATION);
const total = schema.int('Number of destinations.');

/** From the index of sources, so that the transaction conflicts with a new association but with no attempt. */
async function associatedWith(context: CoreRequestContext, destination: string): Promise<readonly Target[]> {
  const [view, namespaceId] = [viewOf(context), context.request.namespace.id];
  const targets: Target[] = [];
  for await (const ids of idPages(view, sources.prefix))
    for (const id of ids)
      if ((await sources.get(view, id))?.includes(destination))
        targets.push({ namespaceId, destination, ...parseSourceId(id) });
  return targets;
}

/** Outside the transaction, which would conflict with attempts. */
async function associationsAt({ barrier }: SyncDeps, targets: readonly Target[]): Promise<Association[]> {
  const found: Association[] = [];
  for (const target of targets) {
    await loopShare();
    const association = await readAssociation(barrier, target);
    if (association) found.push(association);
  }
  return found;
}

/** Other credentials can be those of another account, so each change counts as reading all associated secrets. */
async function authorizeChange(deps: SyncDeps, context: CoreRequestContext, targets: readonly Target[]): Promise<void> {
  const reads: IndirectAccess[] = [];
  await forEachSharing(targets, (target) => {
    const mount = mountOf(deps, target);
    // It may be moved back, and would then be synced with settings that none of its readers chose.
    if (!mount) throw badRequest(`the mount ${target.accessor} is gone: first remove its associations`);
    reads.push(requireRead(context, mount, target.secretName, 'every secret that is associated with the destination'));
  });
  await context.auditAccesses?.(reads);
}

async function write(
  { deps, connections }: SyncService,
  [type, declaration]: readonly [string, DestinationDeclaration],
  { name, sent, takesOver }: { readonly name: string; readonly sent: JsonObject; readonly takesOver: boolean },
  context: CoreRequestContext,
): Promise<ResponseOf<typeof response>> {
  const [view, id, { namespace }] = [viewOf(context), `${type}/${name}`, context.request];
  checkName(name);
  const before = await destinations.get(view, id);
  if (!before && context.operation === 'patch') throw new RequestError('not-found');
  if (!before && (await countKeys(view, destinations.prefix)) >= DESTINATIONS_MAX)
    throw badRequest(`a namespace can have at most ${String(DESTINATIONS_MAX)} destinations`);
  const targets = before ? await associatedWith(context, id) : [];
  // A purge only deletes, and may need new credentials to finish.
  if (!before?.purge) await authorizeChange(deps, context, targets);
  const settings = mergeSettings(before?.settings, sent);
  const fixed = before && targets.length > 0 && changedField(declaration.fixed, before.settings, settings);
  if (fixed) throw badRequest(`${fixed} cannot change while the destination has associations: create another one`);
  const formerTags = new Set([...(before?.removedTags ?? []), ...Object.keys(before?.settings.custom_tags ?? {})]);
  const removedTags = [...formerTags].filter((tag) => !Object.hasOwn(settings.custom_tags ?? {}, tag));
  const connection = Object.keys(declaration.fields).filter((key) => key !== 'custom_tags');
  const keepsOwner = before && !takesOver && !changedField(connection, before.settings, settings);
  const by = keepsOwner
    ? configuredBy(before)
    : await deps.owners().ofReceiver(context, destinationObject(namespace, id));
  const revision = deps.random.uuid();
  const after: Destination = {
    ...(before ?? { type, name, owner: shortHash(deps.clusterId(), namespace.id, id) }),
    revision,
    configured: { by, revision },
    settings,
    removedTags: removedTags.slice(-REMOVED_TAGS_MAX),
  };
  await checkOptions(context, after);
  await guardCredentials(context, declaration, { before: before?.settings, after: settings, sent });
  if (settings.identity_token_key) await deps.identity.requireTokenKey(namespace, settings.identity_token_key);
  await connections.validate(namespace, after);
  destinations.put(view, id, after);
  const pause = await ownerPauseOf(deps, namespace, after);
  if (pause !== undefined) context.warn(pause);
  if (before && targets.length > 0) {
    requestRefresh(deps, context.transaction, `${namespace.id}/${id}`);
    const naming = (['granularity', 'template'] as const).find((key) => namingOf(before)[key] !== namingOf(after)[key]);
    if (naming) context.warn(`the new ${naming} applies to an existing association once that is set again`);
  }
  return { data: shownDestination(after) };
}

async function remove(
  service: SyncService,
  id: string,
  { purge, force_delete: force }: { readonly purge: boolean; readonly force_delete: boolean },
  context: CoreRequestContext,
): Promise<ResponseWith | undefined> {
  const [{ deps }, view, namespaceId] = [service, viewOf(context), context.request.namespace.id];
  const before = await destinations.get(view, id);
  if (!before) return undefined;
  const targets = await associatedWith(context, id);
  await forEachSharing(targets, (target) => {
    if (isRestricted(context, mountOf(deps, target), target.secretName))
      throw new RequestError('permission-denied', 'permission denied: a policy restricts a secret of the destination');
  });
  const count = String(targets.length);
  if (targets.length === 0) {
    destinations.delete(view, id);
    service.connections.close(namespaceId, id);
    return undefined;
  }
  const stored = await associationsAt(deps, targets);
  // Terraform deletes a destination right after its associations, whose deletions a store may be slow to confirm.
  const isEmptying = stored.every(isAlmostRemoved);
  if (!purge && !force && !isEmptying)
    throw badRequest(
      `the destination has ${count} associations: remove them, or delete it with purge=true to delete their copies, ` +
        'or with force_delete=true to leave them',
    );
  const mode = force ? (purge ? 'force' : 'keep') : 'retry';
  destinations.put(view, id, { ...before, revision: deps.random.uuid(), purge: mode });
  requestRefresh(deps, context.transaction, `${namespaceId}/${id}`);
  if (mode === 'keep')
    return {
      afterCommit: async () => {
        await changeEach(deps, { namespaceId, destination: id }, forget);
        service.connections.close(namespaceId, id);
        return { warnings: [`the copies of ${count} secrets were left at the destination`] };
      },
    };
  const paused = service.pausedMessage(await readConfig(context.transaction));
  const failures = force ? 'copies that cannot be deleted are left' : 'its associations show any failure';
  const started = `the destination is deleted after the copies of its ${count} secrets; ${failures}`;
  const warnings = paused ? [started, paused] : [started];
  warnings.push(...removalWarnings(stored));
  if (purge) return { warnings };
  for (const warning of warnings) context.warn(warning);
  return undefined;
}

const deleteFields = {
  purge: field.bool('On delete: first delete all copies and associations.', {
    default: false,
    inQuery: true,
    usedBy: ['delete'],
  }),
  force_delete: field.bool('On delete: leave the copies, or with purge those that cannot be deleted.', {
    default: false,
    inQuery: true,
    usedBy: ['delete'],
  }),
};

function destinationPath(entry: readonly [string, DestinationDeclaration]): PathDeclaration<SyncService> {
  const [type, { title, fields }] = entry;
  const settingFields = { ...fields, ...optionFields };
  const handler = (
    service: SyncService,
    values: JsonObject & { readonly name: string },
    context: RequestContext,
  ): ReturnType<typeof write> => {
    const sent = Object.fromEntries(Object.keys(settingFields).map((key) => [key, values[key]]));
    return write(
      service,
      entry,
      { name: values.name, sent, takesOver: values.take_over === true },
      coreContext(context),
    );
  };
  return defineCorePath(`sync/destinations/${type}/:name`, {
    fields: { name: destinationFields.name, ...settingFields, ...deleteFields, take_over: TAKE_OVER },
    help: {
      synopsis: `Manages a sync destination in ${title}.`,
      description: 'Changing it requires read on all its secrets. Omitted fields are unchanged.',
    },
    rootNamespaceOnly: false,
    exists: (_: SyncService, { name }, context) => destinations.has(viewOf(context), `${type}/${name}`),
    read: {
      summary: 'Read a sync destination',
      response,
      handler: async (_: SyncService, { name }, context) => {
        const found = await destinations.get(viewOf(context), `${type}/${name}`);
        return found && { data: shownDestination(found), revision: found.revision };
      },
    },
    update: { summary: 'Create or update a sync destination', response, handler },
    patch: { summary: 'Update a sync destination', response, handler },
    delete: {
      summary: 'Delete a sync destination',
      rejectsUnknown: 'purge',
      removes: (_: SyncService, { name, purge }, { namespace }): CoreRemoval => ({
        targets: [{ kind: 'associations', namespace, destination: `${type}/${name}`, keepsCopies: !purge }],
      }),
      response: returns.empty,
      handler: (service: SyncService, values, context) =>
        remove(service, `${type}/${values.name}`, values, coreContext(context)),
    },
  });
}

/** `sys/sync/destinations`. */
export const destinationPaths: readonly PathDeclaration<SyncService>[] = [
  defineCorePath('sync/destinations', {
    fields: {},
    help: { synopsis: 'Lists the sync destinations of the namespace, by type.' },
    rootNamespaceOnly: false,
    list: {
      summary: 'List sync destinations',
      response: returns.data({
        keys: schema.strings('The types in use, each with a trailing slash.'),
        key_info: schema.record('The names of each type.', schema.strings('Names of destinations.')),
        total_destinations: total,
      }),
      handler: async (_: SyncService, _fields, context) => {
        const keys = await destinations.list(viewOf(context));
        const info: Record<string, readonly string[]> = {};
        for (const key of keys) info[key] = await destinations.list(viewOf(context), key);
        const count = Object.values(info).flat().length;
        return count === 0 ? undefined : { data: { keys, key_info: info, total_destinations: count } };
      },
    },
  }),
  defineCorePath('sync/destinations/:type', {
    fields: { type: destinationFields.type },
    help: { synopsis: 'Lists the sync destinations of one type.' },
    rootNamespaceOnly: false,
    list: {
      summary: 'List the sync destinations of a type',
      response: returns.data({ keys: schema.strings('Names of the destinations.'), total_destinations: total }),
      handler: async (_: SyncService, { type }, context) => {
        const keys = await destinations.list(viewOf(context), `${checkType(type)}/`);
        return keys.length === 0 ? undefined : { data: { keys, total_destinations: keys.length } };
      },
    },
  }),
  ...Object.entries(DESTINATION_TYPES).map(destinationPath),
];
