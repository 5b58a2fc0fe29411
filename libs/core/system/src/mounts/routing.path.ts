import { RequestError, definePath, field } from '@coffer/sdk';
import type { PathDeclaration, Response } from '@coffer/sdk';
import type { LiveMount, Router } from '@coffer/core-api';

/** A label below `/.well-known/`, and the path of the mount that serves it. */
export interface WellKnownLabel {
  readonly label: string;
  readonly mount: LiveMount;
  readonly prefix: string;
}

export interface RoutingDeps {
  readonly router: () => Router;
  readonly wellKnownLabels: () => Promise<readonly WellKnownLabel[]>;
}

const labelData = ({ mount, prefix }: WellKnownLabel): Record<string, unknown> => ({
  mount_path: mount.prefix,
  mount_uuid: mount.entry.uuid,
  prefix,
});

const mountSummary = ({ entry }: LiveMount): Record<string, unknown> => ({
  accessor: entry.accessor,
  mount_namespace: entry.namespace.path,
  mount_path: entry.path,
  mount_type: entry.type,
  uuid: entry.uuid,
});

const routeSummary = (mount: LiveMount): Record<string, unknown> => ({
  ...mountSummary(mount),
  storage_prefix: mount.storagePrefix,
  tainted: mount.entry.tainted,
});

/** Vault's router has four indexes, each with one of two kinds of entry. */
const SUMMARIES: ReadonlyMap<string, typeof mountSummary> = new Map([
  ['root', routeSummary],
  ['storage', routeSummary],
  ['uuid', mountSummary],
  ['accessor', mountSummary],
]);

/** `sys/well-known…` and `sys/internal/inspect/router/…`: which mount serves what. */
export function routingPaths({ router, wellKnownLabels }: RoutingDeps): readonly PathDeclaration<unknown>[] {
  const listLabels = async (): Promise<Response | undefined> => {
    const labels = await wellKnownLabels();
    if (labels.length === 0) return undefined;
    const info = Object.fromEntries(labels.map((one) => [one.label, labelData(one)]));
    return { data: { keys: Object.keys(info).sort(), key_info: info } };
  };
  return [
    definePath('well-known', {
      fields: {},
      help: { synopsis: 'Lists the labels below /.well-known/ that mounts serve.' },
      read: {
        summary: 'List well-known labels',
        handler: async (): Promise<Response> => (await listLabels()) ?? { data: {} },
      },
      list: { summary: 'List well-known labels', handler: listLabels },
    }),
    definePath('well-known/:label+', {
      fields: { label: field.name('The path below /.well-known/.') },
      help: { synopsis: 'The mount that serves a label below /.well-known/.' },
      read: {
        summary: 'Read a well-known label',
        handler: async (_: unknown, { label }): Promise<Response | undefined> => {
          const found = (await wellKnownLabels()).find((one) => one.label === label);
          return found && { data: { label, ...labelData(found) } };
        },
      },
    }),
    definePath('internal/inspect/router/:tag', {
      fields: { tag: field.name('"root", "storage", "uuid" or "accessor".') },
      help: { synopsis: "Returns this node's routing table for the root namespace." },
      sudo: true,
      read: {
        summary: 'Read the routing table',
        runs: 'local',
        handler: (_: unknown, { tag }, { request }): Response => {
          const summary = SUMMARIES.get(tag);
          if (!summary) throw new RequestError('unsupported-path');
          return { data: { [tag]: router().all(request.namespace).map(summary) } };
        },
      },
    }),
  ];
}
