import type {
  Access,
  Authorizer,
  Identity,
  Located,
  Mounts,
  NamespaceTree,
  PartContext,
  Principal,
  Route,
  Router,
  StepUpMfa,
  TokenEntry,
} from '@coffer/core-api';
import { isGrant, permits, tokenLike } from '@coffer/core-authorizer';
import type { Requester } from '@coffer/core-authorizer';
import { TRACE, capabilityOf } from '@coffer/core-policies/analysis';
import type { TracedAccess, TracedDecision } from '@coffer/core-policies/analysis';
import { ReadOnlyMountView } from '@coffer/core-records';
import { isNowhere } from '@coffer/core-router';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { JsonObject, Operation } from '@coffer/sdk';
import { canonical, describeDecision, predict } from '../predict.ts';
import { liveRoutes, loggedRoutes } from './logged-routes.ts';
import type { LoggedMount } from './logged-routes.ts';
import { checkParameters } from './parameter-check.ts';
import type { ParameterVerdict } from './parameter-check.ts';

export interface EvaluatorDeps extends Pick<PartContext, 'barrier' | 'plugins'> {
  readonly authorizer: Pick<Authorizer, 'resolve' | 'storedPathsOf'>;
  readonly mfa: () => StepUpMfa;
  readonly router: Pick<Router, 'route' | 'byAccessor'>;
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
  /** Asks for the checks of parameters. */
  readonly check: ParameterCheck | undefined;
}

/** See `LoggedParameters`. */
export interface ParameterCheck {
  readonly data: JsonObject;
  readonly query: JsonObject;
  readonly mount: LoggedMount | undefined;
}

export interface Evaluation {
  /** `unknown`: a policy restricts the value of a hidden parameter, or has conditions. */
  readonly decision: 'allow' | 'deny' | 'unknown';
  readonly conditions?: readonly ('mfa' | 'approval')[];
  readonly reason: string;
  readonly route: 'served' | 'no-mount' | 'no-path' | 'no-operation';
  /** If the request has asked for it. */
  readonly parameters?: ParameterVerdict;
}

type Verdict = Omit<Evaluation, 'route' | 'parameters'>;
type Target = Located & { readonly operation: RecordedRequest['operation'] };

const HIDDEN = 'hidden';

const UNKNOWN_ROUTE = 'the parameters were not checked, because Coffer does not have this path or operation';

/** Routes, authorizes and checks recorded requests as the pipeline would, without executing them. */
export class Evaluator {
  readonly #deps: EvaluatorDeps;

  constructor(deps: EvaluatorDeps) {
    this.#deps = deps;
  }

  async evaluate(request: RecordedRequest, caller: Requester): Promise<Evaluation> {
    const { namespaces, mounts, router } = this.#deps;
    const { namespace, path: sent } = await namespaces.resolve('', request.path);
    if (namespace.id !== ROOT_NAMESPACE.id) await mounts.awaken(namespace);
    const { path, operation } = canonical({ namespace, path: sent, operation: request.operation }, router);
    const route = router.route(namespace, path);
    const target = { namespace, path: route?.spelledPath ?? path, operation };
    const verdict = await this.#authorize(request, target, route);
    const parameters = request.check && (await this.#check(request.check, target, route, caller));
    return { ...verdict, route: routeStatus(route, operation), ...(parameters && { parameters }) };
  }

  async #check(
    check: ParameterCheck,
    target: Target,
    route: Route | undefined,
    caller: Requester,
  ): Promise<ParameterVerdict> {
    const { data, query, mount } = check;
    const found = route ? liveRoutes(route) : mount ? await loggedRoutes(this.#deps, mount) : [];
    // A verdict tells about stored objects, such as the host and the user of a connection.
    const mayRead = permits(caller, { ...target, operation: 'read' });
    const routes = mayRead ? found : found.map((one) => ({ ...one, storagePrefix: undefined }));
    const viewOf = (prefix: string): ReadOnlyMountView => new ReadOnlyMountView(this.#deps.barrier, prefix);
    const verdict = await checkParameters({ operation: target.operation, data, query }, routes, viewOf);
    return verdict ?? { route: '', rejected: [], unknown: [UNKNOWN_ROUTE], hidden: [] };
  }

  async #authorize(request: RecordedRequest, access: Target, route: Route | undefined): Promise<Verdict> {
    if (route?.path?.unauthenticated) return { decision: 'allow', reason: 'the path is unauthenticated' };
    if (request.policies.length === 0 && request.entityId === '')
      return { decision: 'deny', reason: 'the path requires a token' };
    const { namespace: home } = await this.#deps.namespaces.resolve(request.tokenNamespace, '');
    if (isNowhere(home)) return { decision: 'deny', reason: "the token's namespace does not exist" };
    const token = { ...tokenLike(request, home), ...(await loginOf(this.#deps, request)) };
    const { address: remoteAddress, wrapTtlSeconds } = request;
    const principal = await this.#deps.authorizer.resolve(token, remoteAddress ? { remoteAddress } : {});
    const data = {
      ...Object.fromEntries(request.hiddenParameters.map((name) => [name, HIDDEN])),
      ...request.parameters,
    };
    const storedPaths = await this.#deps.authorizer.storedPathsOf({ ...access, data });
    const decision = await predict(principal, { ...access, data, wrapTtlSeconds, storedPaths }, this.#deps.mfa);
    const reason = describeDecision(decision);
    if (
      (isGrant(decision) || decision.cause === 'parameter-not-allowed') &&
      dependsOnHidden(principal, { ...access, data, storedPaths }, request)
    )
      return { decision: 'unknown', reason: 'a policy restricts the value of a parameter that is not known' };
    if (decision.effect !== 'conditional') return { decision: decision.effect === 'permit' ? 'allow' : 'deny', reason };
    const mfa = decision.mfaMethods.length > 0 ? (['mfa'] as const) : [];
    return { decision: 'unknown', reason, conditions: decision.controlGroup ? [...mfa, 'approval'] : mfa };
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

function dependsOnHidden({ acl }: Principal, access: Access, request: RecordedRequest): boolean {
  if (request.hiddenParameters.length === 0) return false;
  const traced: TracedAccess = { ...access, [TRACE]: capabilityOf(access.operation) };
  const { rules = [] }: TracedDecision = acl.decide(traced);
  const known = new Set(Object.keys(request.parameters).map((name) => name.toLowerCase()));
  // Any list counts unless its parameter is known: a hidden parameter may be an alias of the one that it names.
  return rules
    .flatMap(({ allowedParameters = [], deniedParameters = [] }) => [...allowedParameters, ...deniedParameters])
    .some(([name, values]) => values.length > 0 && !known.has(name));
}
