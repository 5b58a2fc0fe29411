import { assert, whenReady } from '@coffer/kernel';
import { isNowhere } from '@coffer/core-router';
import { reasonOf } from '@coffer/core-authorizer';
import type { Router } from '@coffer/core-api';
import type { MaybePromise } from '@coffer/kernel';
import {
  ERRORS,
  ParameterError,
  ROOT_NAMESPACE,
  RequestError,
  badRequest,
  coerceFields,
  errorsInAList,
  ignoredProtectionError,
  protectionError,
} from '@coffer/sdk';
import type { Coerced, Operation, Request } from '@coffer/sdk';
import type { CoreServices } from '../node-status.ts';
import { isRouted } from '../run.ts';
import type { CallerRun, LocatedRun, Run, ServingRun } from '../run.ts';
import { StorageError } from '@coffer/storage';
import type { StageContext } from '../stage.ts';
import { ExternalEffects } from '../serve/external-effects.ts';
import { Reauthorization } from '../serve/reauthorization.ts';
import { limitUnauthenticatedBody } from './unauthenticated-body.ts';
import { homeOfNamed, namedId } from './home.ts';
import { isOpened } from './opened-path.stage.ts';

/**
 * Finds mount, path and operation, and gives the path its one spelling for all stages behind. What it does not find is
 * told only after the caller is known (`requireHandler`), so that a stranger learns nothing of what is mounted.
 *
 * @throws RequestError `unsupported-operation` for a list of what is open to all; `bad-request` for what only the root
 * namespace has; `too-large`
 */
export async function locate(run: Run, { node }: StageContext): Promise<LocatedRun> {
  if (node.replacing?.())
    throw new StorageError('epoch-lost', 'the request was not applied: a snapshot is being restored');
  const services = node.services();
  if (services) await enterNamespace(run, services);
  const router = services?.router ?? node.sealedRouter;
  let located = findPath(run, services, router);
  const named = namedId(located);
  if (services && named !== undefined) {
    const namespace = await homeOfNamed(named, run.request.namespace, services);
    await services.mounts.awaken(namespace);
    run.request = { ...run.request, namespace };
    located = findPath(run, services, router);
  }
  checkPath(located, router);
  return located;
}

/**
 * Has the mounts of the namespace serve. Where none has the path, the namespace is looked for again: another node may
 * have sent the request here since it knows fewer of them.
 */
function enterNamespace(run: Run, services: CoreServices): MaybePromise<void> {
  const { router, namespaces, mounts } = services;
  const { request } = run;
  const isKnown = router.mount(request.namespace, request.path) !== undefined;
  const located = isKnown ? request : namespaces.resolve(request.namespace.path, request.path);
  return whenReady(located, ({ namespace, path }) => {
    if (namespace.id !== request.namespace.id) run.request = { ...request, namespace, path };
    return isNowhere(namespace) || namespace.id === ROOT_NAMESPACE.id ? undefined : mounts.awaken(namespace);
  });
}

/** `trim_request_trailing_slashes`: policies and the audit log see the path without the slash, too. */
function trimTrailingSlash(run: Run, router: Router): void {
  const { operation, namespace, path } = run.request;
  if (!path.endsWith('/') || !['create', 'update', 'patch'].includes(operation)) return;
  if (router.mount(namespace, path)?.entry.tuning.trimsTrailingSlashes)
    run.request = { ...run.request, path: path.slice(0, -1) };
}

/** Routes the request as it is. Throws nothing. */
export function findPath(run: Run, services: CoreServices | undefined, router: Router): LocatedRun {
  trimTrailingSlash(run, router);
  const { request } = run;
  const route = router.route(request.namespace, request.path);
  if (route && route.spelledPath !== request.path) run.request = { ...request, path: route.spelledPath };
  let path = route?.path;
  if (path && isOpened(path.openedToAllBy, request)) path = { ...path, unauthenticated: true, whileSealed: true };
  if (request.operation === 'read' && path?.publicOperations?.some((name) => name === request.data.operation))
    path = { ...path, unauthenticated: true };
  const declared = path?.operations[declaredOperation(request.operation)];
  return Object.assign(run, {
    services,
    isFolder: request.path.endsWith('/'),
    route,
    path,
    declared,
    aboutNode: path?.whileSealed === true && declared !== undefined,
    fields: undefined,
    dropsInput: false,
  });
}

function checkPath({ request, services, route, path }: LocatedRun, router: Router): void {
  const isList = request.operation === 'list' || request.operation === 'scan';
  if (route && !path && isList) refuseListOfOpenPath(request, router);
  if (path?.rootNamespaceOnly && request.namespace.id !== ROOT_NAMESPACE.id)
    throw badRequest('operation only available in root namespace');
  // A sealed node has a bound of its own: `sys/init` may bring a PGP key for each share.
  if (path?.unauthenticated && services) limitUnauthenticatedBody(request, path.bodyBytesMax);
}

/**
 * What every node tells anybody (health, seal, init) is no folder, and says so before it is asked who wants to know.
 */
function refuseListOfOpenPath({ namespace, path }: Request, router: Router): void {
  const leaf = router.route(namespace, path.slice(0, -1))?.path;
  if (leaf?.whileSealed && leaf.unauthenticated) throw new RequestError('unsupported-operation');
}

/** Types the fields, once it is clear that this node serves the request. @throws RequestError `bad-request` */
export function typeFields(run: LocatedRun): void {
  const unsafe = setFields(run);
  if (unsafe) throw unsafe;
}

/**
 * @returns the error of ignored limits, if the mount may already give one of them
 * @throws RequestError `bad-request`, with all faults of the parameters
 */
function setFields(run: LocatedRun): ParameterError | undefined {
  const { path, route, request } = run;
  if (!path || !route) return undefined;
  // This rejects a reason that the audit log could not keep whole.
  reasonOf(request);
  const { entry, prefix, type } = route.mount;
  const isPlugin = entry.external !== undefined;
  const unsafe = ignoredProtectionError(path, route.captures, request, isPlugin, { prefix, paths: type.paths });
  let typed: Coerced;
  try {
    // `withInputWarnings` reports the parameters that the protocol does not know either.
    const isOpen = path.arbitraryFields ?? path.moreFields ?? path.protocolParameters !== undefined;
    typed = coerceFields(path.fields, route.captures, request.data, isOpen);
  } catch (error) {
    throw error instanceof ParameterError && unsafe ? withFurtherFaults(error, unsafe) : error;
  }
  if (unsafe && !unsafe.faults.some(({ isHarmless }) => isHarmless)) throw unsafe;
  run.fields = typed.values;
  run.dropsInput = typed.dropsInput;
  run.warnings.push(...typed.warnings);
  return unsafe;
}

function withFurtherFaults(invalid: ParameterError, unsafe: ParameterError): ParameterError {
  const further = unsafe.faults.filter(({ field }) => !invalid.faults.some((fault) => fault.field === field));
  return further.length > 0 ? protectionError([...invalid.faults, ...further], invalid.detail) : invalid;
}

/** As `typeFields`, but keeps what is wrong until it is known whether the caller may hear of it. */
export function tryTypeFields(run: CallerRun): void {
  if (run.fields) return;
  try {
    const unsafe = setFields(run);
    if (unsafe) run.ignoredLimits = unsafe.faults;
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    run.fieldError = error;
  }
}

/**
 * Whether an entry below the folder was meant or the folder itself, nobody can tell: so nothing is written.
 *
 * @throws RequestError `bad-request`
 */
export function refuseWriteToFolder({ request: { operation }, isFolder, aboutNode }: LocatedRun): void {
  if (aboutNode) return;
  if ((operation === 'update' || operation === 'patch') && isFolder)
    throw badRequest("cannot write to a path ending in '/'");
}

/** @throws RequestError for a mount, path or operation that is not there */
export function requireHandler(run: CallerRun): ServingRun {
  const { request, route, declared } = run;
  if (!route) {
    run.services.mounts.requireComplete(request.namespace);
    throw new RequestError('no-route', `no handler for route "${request.path}". route entry not found.`);
  }
  if (route.mount.entry.tainted)
    throw new RequestError('no-route', `no handler for route "${request.path}". route entry is tainted.`);
  const { unavailable } = route.mount;
  if (unavailable !== undefined) throw new RequestError('internal', unavailable, { retryAfterSeconds: 1 });
  if (!run.path) throw new RequestError('unsupported-path', UNSUPPORTED_PATH);
  if (!declared) throw new RequestError('unsupported-operation', UNSUPPORTED_OPERATION);
  assert(isRouted(run), 'invalid fields were rejected');
  return Object.assign(run, { declared, reauthorization: new Reauthorization(run), effects: new ExternalEffects() });
}

/** As Vault words what a mount does not have. */
const UNSUPPORTED_PATH = errorsInAList([ERRORS['unsupported-path'].text]);
const UNSUPPORTED_OPERATION = errorsInAList([ERRORS['unsupported-operation'].text]);

/** Paths declare `update` for both. */
function declaredOperation(operation: Operation): Operation {
  return operation === 'create' ? 'update' : operation;
}
