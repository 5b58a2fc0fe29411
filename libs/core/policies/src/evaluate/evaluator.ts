import { decide, tokenLike } from '@coffer/core-authorizer';
import { isNowhere } from '@coffer/core-router';
import type {
  Acl,
  Identity,
  Located,
  Mounts,
  NamespaceTree,
  PolicyStore,
  Route,
  Router,
  TokenEntry,
} from '@coffer/core-api';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { JsonObject, Operation } from '@coffer/sdk';
import { CompiledAcl, capabilityFault, permissionsOf } from '../compiled-acl.ts';
import { decidingLayer } from '../layered-acl.ts';

export interface EvaluatorDeps {
  readonly policies: Pick<PolicyStore, 'aclFor'>;
  readonly router: Pick<Router, 'route' | 'mount' | 'byAccessor'>;
  readonly identity: Pick<Identity, 'entity'>;
  readonly namespaces: Pick<NamespaceTree, 'resolve'>;
  readonly mounts: Pick<Mounts, 'awaken'>;
}

/** A request as an audit log records it. */
export interface RecordedRequest {
  /** From the root namespace. */
  readonly path: string;
  readonly operation: Exclude<Operation, 'help'>;
  /** The token's own, without those of its entity. None: the request had no token. */
  readonly policies: readonly string[];
  readonly entityId: string;
  readonly displayName: string;
  readonly tokenNamespace: string;
  readonly address: string | undefined;
  readonly wrapTtlSeconds: number | undefined;
  readonly parameters: JsonObject;
  /** Parameters that were sent, but whose values are not known. */
  readonly hiddenParameters: readonly string[];
}

export interface Evaluation {
  /** `unknown`: a policy restricts the value of a hidden parameter. */
  readonly decision: 'allow' | 'deny' | 'unknown';
  readonly reason: string;
  readonly route: 'served' | 'no-mount' | 'no-path' | 'no-operation';
}

type Verdict = Omit<Evaluation, 'route'>;
type Target = Located & { readonly operation: RecordedRequest['operation'] };

const HIDDEN = 'hidden';

/** Routes and authorizes recorded requests as the pipeline would, without executing them. */
export class Evaluator {
  readonly #deps: EvaluatorDeps;

  constructor(deps: EvaluatorDeps) {
    this.#deps = deps;
  }

  async evaluate(request: RecordedRequest): Promise<Evaluation> {
    const { namespaces, mounts, router } = this.#deps;
    const { namespace, path: sent } = await namespaces.resolve('', request.path);
    if (namespace.id !== ROOT_NAMESPACE.id) await mounts.awaken(namespace);
    const isWrite = ['create', 'update', 'patch'].includes(request.operation);
    const trims = isWrite && router.mount(namespace, sent)?.entry.tuning.trimsTrailingSlashes;
    const path = trims ? sent.replace(/\/$/, '') : sent;
    const route = router.route(namespace, path);
    // Only a path with an existence check knows `create`.
    const operation =
      request.operation === 'create' && route?.path && !route.path.exists ? 'update' : request.operation;
    const verdict = await this.#authorize(request, { namespace, path: route?.spelledPath ?? path, operation }, route);
    return { ...verdict, route: routeStatus(route, operation) };
  }

  async #authorize(request: RecordedRequest, access: Target, route: Route | undefined): Promise<Verdict> {
    if (route?.path?.unauthenticated) return { decision: 'allow', reason: 'the path is unauthenticated' };
    if (request.policies.length === 0 && request.entityId === '')
      return { decision: 'deny', reason: 'the path requires a token' };
    const { namespace: home } = await this.#deps.namespaces.resolve(request.tokenNamespace, '');
    if (isNowhere(home)) return { decision: 'deny', reason: "the token's namespace does not exist" };
    const token = { ...tokenLike(request, home), ...(await loginOf(this.#deps, request)) };
    const acl = await this.#deps.policies.aclFor(token, request.address);
    if (dependsOnHidden(acl, access, request))
      return { decision: 'unknown', reason: 'a policy restricts the value of a parameter that is not known' };
    const data = {
      ...Object.fromEntries(request.hiddenParameters.map((name) => [name, HIDDEN])),
      ...request.parameters,
    };
    const { allowed, reason } = decide(
      { token, acl, connection: {} },
      { ...access, data, wrapTtlSeconds: request.wrapTtlSeconds },
      this.#deps.router,
      route,
    );
    return { decision: allowed ? 'allow' : 'deny', reason };
  }
}

/** Templates see the metadata of the alias that a token logged in with. Its display name begins with that mount. */
export async function loginOf(
  { identity, router }: Pick<EvaluatorDeps, 'identity' | 'router'>,
  { entityId, displayName }: Pick<RecordedRequest, 'entityId' | 'displayName'>,
): Promise<Pick<TokenEntry, 'loginAlias'>> {
  const aliases = entityId === '' ? [] : ((await identity.entity(entityId))?.aliases ?? []);
  const prefixOf = (accessor: string): string =>
    (router.byAccessor(accessor)?.prefix ?? accessor).replace(/^auth\//, '').replaceAll('/', '-');
  const [alias] = aliases
    .filter(({ mountAccessor }) => aliases.length === 1 || `${displayName}-`.startsWith(prefixOf(mountAccessor)))
    .sort((a, b) => prefixOf(b.mountAccessor).length - prefixOf(a.mountAccessor).length);
  return alias ? { loginAlias: { mountAccessor: alias.mountAccessor, metadata: alias.metadata } } : {};
}

function routeStatus(route: Route | undefined, operation: Target['operation']): Evaluation['route'] {
  if (!route) return 'no-mount';
  if (!route.path) return 'no-path';
  return route.path.operations[operation === 'create' ? 'update' : operation] ? 'served' : 'no-operation';
}

function dependsOnHidden(whole: Acl, { namespace, path, operation }: Target, request: RecordedRequest): boolean {
  const { acl } = decidingLayer(whole, namespace, path, operation, {}, undefined);
  if (!(acl instanceof CompiledAcl) || request.hiddenParameters.length === 0) return false;
  const rules = permissionsOf(acl.deciding(namespace, path, operation));
  if (rules.some((rule) => capabilityFault(rule, operation, request.wrapTtlSeconds) !== undefined)) return false;
  const known = new Set(Object.keys(request.parameters).map((name) => name.toLowerCase()));
  // Any list counts unless its parameter is known: a hidden parameter may be an alias of the one that it names.
  return rules
    .flatMap(({ allowedParameters = [], deniedParameters = [] }) => [...allowedParameters, ...deniedParameters])
    .some(([name, values]) => values.length > 0 && !known.has(name));
}
