import { defineCorePath } from '@coffer/core-define-part';
import { assert } from '@coffer/kernel';
import { DEFAULT_PERFORMANCE, performanceOf } from '@coffer/replication';
import { RequestError, badRequest, field, returns, schema } from '@coffer/sdk';
import type { PathDeclaration, RequestContext } from '@coffer/sdk';
import type { NodeServices } from '../services.ts';
import { authorizeDrCounterpart, isDrSite } from './dr-counterpart.ts';
import { issuedActivation } from './issued-activation.ts';
import type { NodeReplication } from './node-replication.ts';
import { clusterAddress, operationPath, supported } from './operation-path.ts';
import { findLocalMount, settingsFields, settingsOf } from './performance-settings.ts';
import { issueToken, primaryPaths, tokenFields } from './primary.path.ts';
import { secondaryPaths } from './secondary.path.ts';
import { servingNow, stillServing, unfencedNow } from './stale-warnings.ts';

type Available = NodeReplication | undefined;
type Path = PathDeclaration<unknown>;

/** Operations that have the same handler as in DR replication, with the synopsis where that differs. */
const SHARED: Readonly<Record<string, string | undefined>> = {
  'primary/demote': undefined,
  'primary/revoke-secondary': undefined,
  'secondary/generate-public-key': undefined,
  'secondary/enable': "Makes this cluster a performance secondary. The primary's data replaces its own.",
  'secondary/promote': undefined,
  'secondary/disable': undefined,
  'secondary/update-primary': undefined,
};
/** What a cluster may call while it takes no part in performance replication. */
const BEFORE_ENABLING = /\/(?:enable|generate-public-key|primary\/disable)$/;

function servicesOf({ deps }: NodeReplication): NodeServices {
  const services = deps.services();
  if (!services) throw new RequestError('sealed');
  return services;
}

/** These paths are no way around a policy for their DR counterparts, nor do they act on a DR-only cluster. */
function admit(replication: NodeReplication, context: RequestContext, id: unknown): void {
  const { relativePath } = context;
  authorizeDrCounterpart(context, isDrSite(replication.records, id));
  const isDrOnly = replication.performanceMode === 'disabled' && replication.records.set !== undefined;
  if (isDrOnly && !BEFORE_ENABLING.test(relativePath))
    throw badRequest('performance replication is not enabled on this cluster');
}

/** @param path a DR operation is moved below `performance/` */
function guarded(available: Available, path: Path | undefined, synopsis?: string): Path {
  const update = path?.operations.update;
  assert(path !== undefined && update !== undefined, 'a replication operation is an update');
  const handler: typeof update.handler = (engine, fields, context) => {
    admit(supported(available), context, fields.id);
    return update.handler(engine, fields, context);
  };
  return {
    ...path,
    pattern: path.pattern.replace('/dr/', '/performance/'),
    help: synopsis === undefined ? path.help : { synopsis },
    operations: { update: { ...update, summary: synopsis?.slice(0, -1) ?? update.summary, handler } },
  };
}

const ownOperations = (available: Available): readonly Path[] => [
  operationPath(available, 'performance/primary/enable', {
    synopsis: 'Makes this cluster a performance primary. It can have DR secondaries, too.',
    sudo: true,
    fields: {
      primary_cluster_addr: field.string("The address that secondaries use in place of the nodes' own.", {
        spelling: 'url',
      }),
    },
    async run(fields, operating) {
      const advertised = clusterAddress('primary_cluster_addr', fields.primary_cluster_addr);
      await operating.site.enablePrimary(advertised);
      await operating.site.enablePerformance();
    },
  }),
  operationPath(available, 'performance/primary/secondary-token', {
    response: returns.envelope,
    synopsis: 'Generates the token that activates a performance secondary, once.',
    sudo: true,
    secretAnswer: true,
    issues: issuedActivation(available),
    fields: {
      ...tokenFields,
      ...settingsFields,
      force: field.bool('Accept that local mounts are copied to the secondary, and served there.', { default: false }),
    },
    async run(fields, operating) {
      const services = servicesOf(operating.replication);
      const settings = await settingsOf(fields, services);
      const local = fields.force ? undefined : await findLocalMount(services);
      if (local !== undefined)
        throw badRequest(`the mount "${local}" is local, but every site has all data and keys: use force=true`);
      return issueToken(fields, operating, { ...DEFAULT_PERFORMANCE, ...settings });
    },
  }),
  operationPath(available, 'performance/primary/disable', {
    synopsis: 'Revokes all performance secondaries. This cluster stays a DR primary.',
    fields: {},
    async run(_, { site, context }) {
      const unfenced = unfencedNow(site);
      await site.disablePerformance();
      return stillServing([...unfenced, ...servingNow(site).filter(({ isUnfenced }) => !isUnfenced)], context.warn);
    },
  }),
];

const settingsPath = (available: Available): Path =>
  defineCorePath('replication/performance/primary/secondaries/:id', {
    fields: { id: field.string('ID of the site.', { default: '' }), ...settingsFields },
    help: { synopsis: 'Configures what a performance secondary serves, and for how long without the primary.' },
    sudo: true,
    neverWrapped: true,
    onSecondary: 'serve',
    read: {
      summary: 'Read the settings of a performance secondary',
      response: returns.data(schema.fields(settingsFields)),
      handler: (_: unknown, { id }) => {
        const config = performanceOf(supported(available).records, id);
        return config && { data: { max_staleness: config.maxStalenessMs / 1000, local_logins: config.localLogins } };
      },
    },
    update: {
      summary: 'Change the settings of a performance secondary',
      effect: 'withdrawal',
      response: returns.empty,
      handler: async (_: unknown, fields) => {
        const replication = supported(available);
        const change = await settingsOf(fields, servicesOf(replication));
        const afterCommit = async (): Promise<undefined> => {
          await replication.operate((site) => site.configurePerformance(fields.id, change));
        };
        return { afterCommit };
      },
    },
  });

const rejectFilter = {
  summary: 'Not supported',
  response: returns.empty,
  handler: (): never => {
    throw badRequest('path filters are not supported: every site has all data and keys. Use a separate cluster');
  },
};

const filterPath: Path = defineCorePath('replication/performance/primary/paths-filter/:id', {
  fields: { id: field.string('ID of the site.') },
  help: { synopsis: 'Rejects path filters: every site has all data and keys.' },
  onSecondary: 'serve',
  read: rejectFilter,
  update: rejectFilter,
  delete: rejectFilter,
});

/** `sys/replication/performance/primary/…` and `secondary/…`. */
export function performancePaths(available: Available): readonly Path[] {
  const dr = new Map([...primaryPaths(available), ...secondaryPaths(available)].map((path) => [path.pattern, path]));
  return [
    ...Object.entries(SHARED).map(([name, synopsis]) => guarded(available, dr.get(`replication/dr/${name}`), synopsis)),
    ...ownOperations(available).map((path) => guarded(available, path)),
    settingsPath(available),
    filterPath,
  ];
}
