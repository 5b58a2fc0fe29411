/* These reads bypass the request's transaction: attempts change associations all the time, and would conflict. */
import { coreContext } from '@coffer/core-authorizer';
import { defineCorePath } from '@coffer/core-define-part';
import { loopShare } from '@coffer/kernel';
import { badRequest, field, returns, schema } from '@coffer/sdk';
import type { PathDeclaration, RequestContext, ResponseOf } from '@coffer/sdk';
import { idPages, readAssociation, readConfig, targetPages } from './association-store.ts';
import { ownerPauseOf } from './owner-pause.ts';
import { destinations, parseSourceId, readerIn, sourceId, sources } from './records.ts';
import { checkType, destinationFields, sourceFields, viewOf } from './route-fields.ts';
import { isRestricted, mountOf, sentAccessor } from './source.ts';
import type { SentSource } from './source.ts';
import { ASSOCIATIONS, OUTCOME, addRows, externalNames, outcomeOf, pauseOf } from './status.ts';
import type { Rows } from './status.ts';
import type { SyncService } from './sync-service.ts';

const OMITTED = 'associations of secrets that your policies deny or restrict are omitted';

const traits = { rootNamespaceOnly: false, harmless: 'reads' } as const;

const ofDestinationResponse = returns.data({
  ...ASSOCIATIONS,
  paused_reason: schema.string('Why nothing is sent. Empty while sync runs.'),
  next: schema.string('Set if there are more: pass it as "after".').nullable(),
});

async function ofDestination(
  service: SyncService,
  { type, name, after, limit }: { type: string; name: string; after: string; limit: number },
  context: RequestContext,
): Promise<ResponseOf<typeof ofDestinationResponse> | undefined> {
  if (limit < 0) throw badRequest('limit cannot be negative');
  const destination = await destinations.get(viewOf(context), `${checkType(type)}/${name}`);
  if (!destination) return undefined;
  const { barrier } = service.deps;
  const config = await readConfig(barrier);
  const rows: Rows = {};
  let [count, last, hasOmitted] = [0, '', false];
  let paused =
    service.pausedMessage(config) ?? (await ownerPauseOf(service.deps, context.request.namespace, destination));
  const page = (next: string | null): ResponseOf<typeof ofDestinationResponse> => {
    if (hasOmitted) context.warn(OMITTED);
    return {
      data: { store_type: type, store_name: name, associated_secrets: rows, paused_reason: paused ?? '', next },
    };
  };
  for await (const targets of targetPages(barrier, context.request.namespace.id, `${type}/${name}`, after))
    for (const target of targets) {
      await loopShare();
      if (limit > 0 && count === limit) return page(last);
      const association = await readAssociation(barrier, target);
      const mount = mountOf(service.deps, target, association);
      if (isRestricted(coreContext(context), mount, target.secretName)) hasOmitted = true;
      else if (association) {
        addRows(rows, { target, association, mount, config });
        paused ??= pauseOf(association);
        [count, last] = [count + 1, sourceId(target)];
      }
    }
  return page(null);
}

const ofSecretResponse = returns.data({
  associated_destinations: schema.record('One entry for each destination.', {
    type: schema.string('Type of the destination.'),
    name: schema.string('Name of the destination.'),
    external_names: schema.strings('Names of the copies there.'),
    ...OUTCOME,
  }),
  paused_reason: schema.string('Why nothing is sent, or nothing to one of the destinations. Empty while sync runs.'),
});

async function ofSecret(
  service: SyncService,
  sent: SentSource,
  context: RequestContext,
): Promise<ResponseOf<typeof ofSecretResponse>> {
  const accessor = sentAccessor(service.deps, coreContext(context), sent);
  const source = { namespaceId: context.request.namespace.id, accessor, secretName: sent.secret_name };
  const entries = (await service.shownOf(source)).map((shown) => {
    const [type = '', name = ''] = shown.target.destination.split('/');
    const entry = { type, name, external_names: externalNames(shown.association), ...outcomeOf(shown) };
    return [shown.target.destination, entry] as const;
  });
  let paused = service.pausedMessage(await readConfig(service.deps.barrier));
  for (const [id] of entries)
    paused ??= await ownerPauseOf(service.deps, context.request.namespace, await destinations.get(viewOf(context), id));
  return { data: { associated_destinations: Object.fromEntries(entries), paused_reason: paused ?? '' } };
}

const SECRET = {
  mount: schema.string('Path of the mount, or its accessor if it is gone.'),
  secret_path: schema.string('Name of the secret in the mount.'),
};

const listResponse = returns.data({
  keys: schema.strings('Mount and name of each synced secret.'),
  key_info: schema.record('The two parts of each key.', schema.array('One entry.', SECRET)),
  total_associations: schema.int('Number of associations.'),
  total_secrets: schema.int('Number of synced secrets.'),
});

async function listSecrets(
  { deps }: SyncService,
  _fields: unknown,
  context: RequestContext,
): Promise<ResponseOf<typeof listResponse> | undefined> {
  const namespaceId = context.request.namespace.id;
  const view = readerIn(deps.barrier, namespaceId);
  const info: Record<string, { mount: string; secret_path: string }[]> = {};
  let [count, hasOmitted] = [0, false];
  for await (const ids of idPages(view, sources.prefix))
    for (const id of ids) {
      const { accessor, secretName } = parseSourceId(id);
      const mount = mountOf(deps, { namespaceId, accessor });
      const prefix = mount?.prefix ?? `${accessor}/`;
      if (isRestricted(coreContext(context), mount, secretName)) hasOmitted = true;
      else {
        info[prefix + secretName] = [{ mount: prefix, secret_path: secretName }];
        count += (await sources.get(view, id))?.length ?? 0;
      }
    }
  if (hasOmitted) context.warn(OMITTED);
  const keys = Object.keys(info).sort();
  if (keys.length === 0) return undefined;
  return { data: { keys, key_info: info, total_associations: count, total_secrets: keys.length } };
}

const ofSecretRoute = {
  ...traits,
  help: { synopsis: 'Returns the sync destinations of a secret, with their status.' },
  read: { summary: 'Read the destinations of a secret', response: ofSecretResponse, handler: ofSecret },
};

/** The routes that show associations. */
export const statusPaths: readonly PathDeclaration<SyncService>[] = [
  defineCorePath('sync/destinations/:type/:name/associations', {
    ...traits,
    fields: {
      ...destinationFields,
      after: field.string('The value of "next" in the previous page.', { default: '' }),
      limit: field.int('Maximum number of secrets. Default: all.', { default: 0 }),
    },
    help: { synopsis: 'Returns the associations of a destination, with their status.' },
    read: {
      summary: 'Read the associations of a destination',
      response: ofDestinationResponse,
      handler: ofDestination,
    },
  }),
  defineCorePath('sync/associations', {
    ...traits,
    fields: {},
    help: { synopsis: 'Lists the synced secrets of the namespace.' },
    list: { summary: 'List synced secrets', response: listResponse, handler: listSecrets },
  }),
  defineCorePath('sync/associations/destinations', { ...ofSecretRoute, fields: sourceFields }),
  defineCorePath('sync/associations/:mount/:secret_name+', {
    ...ofSecretRoute,
    fields: {
      mount: field.name('Path of the mount.'),
      secret_name: field.name('Path of the secret in the mount.', { secret: false }),
    },
  }),
];
