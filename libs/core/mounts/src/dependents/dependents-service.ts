import type {
  Consequence,
  CoreRemoval,
  Dependents,
  DependentsCaller,
  DependentsReport,
  RemovalTarget,
  Route,
} from '@coffer/core-api';
import type { PartDeps } from '@coffer/core-define-part';
import { ReadOnlyMountView, grantAt } from '@coffer/core-records';
import { isNamespaceOpen } from '@coffer/core-router';
import { loopShare } from '@coffer/kernel';
import { RequestError, coerceFields, foldName } from '@coffer/sdk';
import type { Removal, Request } from '@coffer/sdk';
import { DependentGroup } from './dependent-group.ts';

/** Of each part. A mount can have millions of leases. */
const FOUND_MAX = 10_000;
const MAY_BE_MORE = 'More may depend on the target of this request';

export type DependentsDeps = PartDeps<'mounts' | 'namespaces' | 'router', never>;

const isCoreRemoval = (removal: Removal): removal is CoreRemoval => 'targets' in removal;

/** Collects what the parts of the core name as dependents. */
export class DependentsService implements Dependents {
  readonly deps: DependentsDeps;

  constructor(deps: DependentsDeps) {
    this.deps = deps;
  }

  async find(
    targets: readonly RemovalTarget[],
    caller: DependentsCaller,
    isPreview = false,
  ): Promise<DependentsReport> {
    const groups = new Map<Consequence, DependentGroup>();
    let unknown = '';
    for (const target of targets)
      for (const finder of this.deps.dependentFinders) {
        let [found, isOpen]: [number, boolean?] = [0];
        try {
          await this.deps.mounts.awaken(target.namespace);
          for await (const dependent of finder({ target, caller, isPreview, reader: this.deps.barrier })) {
            if (typeof dependent === 'string') {
              unknown ||= `${MAY_BE_MORE}: ${dependent}.`;
              continue;
            }
            if (found >= FOUND_MAX) {
              unknown ||= `${MAY_BE_MORE}: the search ends after ${String(FOUND_MAX)} of one type.`;
              break;
            }
            // A locked namespace lists nothing to anybody, but can be deleted.
            isOpen ??= await isNamespaceOpen(this.deps.namespaces, target.namespace);
            const group = groups.get(dependent.consequence) ?? new DependentGroup(dependent.consequence);
            groups.set(dependent.consequence, group);
            const isListed = dependent.namespace
              ? await isNamespaceOpen(this.deps.namespaces, dependent.namespace)
              : isOpen;
            group.add({ ...dependent, isVisible: isListed && dependent.isVisible });
            if (dependent.unknown) unknown ||= `${MAY_BE_MORE}: ${dependent.unknown}.`;
            found += dependent.count ?? 1;
            await loopShare();
          }
        } catch (error) {
          unknown = this.#explain(error);
        }
      }
    return { dependents: [...groups.values()].map((group) => group.describe()), dependents_unknown: unknown };
  }

  async ofRequest(
    route: Route,
    request: Pick<Request, 'namespace' | 'operation' | 'data'>,
    caller: DependentsCaller,
    isPreview: boolean,
  ): Promise<DependentsReport | undefined> {
    try {
      const targets = await this.targetsOf(route, request, isPreview);
      return targets && (await this.find(targets, caller, isPreview));
    } catch (error) {
      return { dependents: [], dependents_unknown: this.#explain(error) };
    }
  }

  warningsOf({ dependents, dependents_unknown: unknown }: DependentsReport): readonly string[] {
    return [...dependents.map(({ message }) => message), ...(unknown ? [unknown] : [])];
  }

  /** @returns undefined if the route does not declare them @throws RequestError for invalid fields */
  async targetsOf(
    route: Route,
    request: Pick<Request, 'namespace' | 'operation' | 'data'>,
    isPreview: boolean,
  ): Promise<readonly RemovalTarget[] | undefined> {
    const { mount, path, captures, relativePath } = route;
    const { namespace, operation, data } = request;
    const { barrier, clock } = this.deps;
    if (!path || !['update', 'patch', 'delete'].includes(operation)) return undefined;
    const { values } = coerceFields(path.fields, captures, data, true);
    const own = { kind: 'objects', namespace, mount, path: mount.prefix + relativePath } as const;
    const removes = path.operations[operation]?.removes;
    if (!removes) {
      const grant = operation === 'delete' ? await grantAt(barrier, route, values) : undefined;
      // A longer path resets one field.
      if (grant && foldName(grant.path) === foldName(relativePath)) return [{ ...own, grant }];
      const written = path.preview?.(values, request);
      return written && [{ ...own, secrets: [written.name], values: 'replaced' }];
    }
    const view = new ReadOnlyMountView(barrier, mount.storagePrefix);
    const removal = await removes(mount.engine, values, { namespace, view, nowMs: clock.nowMs(), isPreview });
    if (!removal) return [];
    return mount.builtIn && isCoreRemoval(removal) ? removal.targets : [{ ...removal, ...own }];
  }

  #explain(error: unknown): string {
    if (error instanceof RequestError && error.code === 'bad-request') return `${MAY_BE_MORE}: its input is invalid.`;
    this.deps.log.warn('failed to find what depends on the target of a request', { error });
    return `${MAY_BE_MORE}: the search failed, and the server's log says why.`;
  }
}
