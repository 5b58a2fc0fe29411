import { assert } from '@coffer/kernel';
import type { Fields } from '../fields/field.ts';
import type {
  DeclaredOperation,
  OperationDeclaration,
  PathDeclaration,
  PathSpec,
  PathTraits,
  TypedOperation,
} from './path.ts';
import type { Operation } from '../request.ts';
import type { AnyData } from '../responses/returns.ts';

const DECLARED: readonly DeclaredOperation[] = ['read', 'head', 'update', 'patch', 'delete', 'list', 'scan'];

/** A `PathSpec` with the type of each operation's data. */
interface TypedPathSpec<E, F extends Fields, R, U, P, D, L, S> extends Omit<PathSpec<E, F>, DeclaredOperation> {
  readonly read?: TypedOperation<E, F, R>;
  readonly head?: OperationDeclaration<E, F>;
  readonly update?: TypedOperation<E, F, U>;
  readonly patch?: TypedOperation<E, F, P>;
  readonly delete?: TypedOperation<E, F, D>;
  readonly list?: TypedOperation<E, F, L>;
  readonly scan?: TypedOperation<E, F, S>;
}

/**
 * Declares a path. Write `fields` first, so that the compiler knows them in the handlers:
 *
 * @example
 *     export const codePath = definePath('code/:name', {
 *       fields: { name: field.name('Name of the key'), code: field.string('Code to check') },
 *       help: { synopsis: 'Makes and checks codes.' },
 *       read: {
 *         summary: 'A code for the key',
 *         response: returns.data({ code: schema.string('The current code.') }),
 *         handler: (engine: Totp, { name }, { view }) => engine.generate(view, name),
 *       },
 *     });
 *
 * @throws AssertionFailure for a help text or a header's name that is not well-formed: at start, not when serving
 */
export function definePath<
  E,
  const F extends Fields,
  R = AnyData,
  U = AnyData,
  P = AnyData,
  D = AnyData,
  L = AnyData,
  S = AnyData,
>(pattern: string, spec: TypedPathSpec<E, F, R, U, P, D, L, S>): PathDeclaration<E>;
export function definePath<E, const F extends Fields>(pattern: string, spec: PathSpec<E, F>): PathDeclaration<E> {
  assert(spec.help.synopsis !== '', `path ${pattern} has a synopsis`);
  for (const name of spec.headers ?? [])
    assert(
      name === name.toLowerCase() && name !== 'x-vault-token',
      `path ${pattern} names headers in lower case, and no token`,
    );
  const operations: Partial<Record<Operation, OperationDeclaration<E, Fields>>> = {};
  for (const operation of DECLARED) {
    const declared = spec[operation];
    // The handler's precise field types are checked where it is declared; the table forgets them.
    if (declared) operations[operation] = declared as unknown as OperationDeclaration<E, Fields>;
  }
  const { fields, help, exists, target, dependsOn, review, previewToken, preview, actsAs, otherPaths, storedPaths } =
    spec;
  const traits: PathTraits = spec;
  return Object.freeze({
    ...pickTraits(traits),
    pattern,
    fields,
    help,
    operations: Object.freeze(operations),
    ...(exists ? { exists: exists as unknown as NonNullable<PathDeclaration<E>['exists']> } : {}),
    ...(target === undefined ? {} : { target: target as unknown as NonNullable<PathDeclaration<E>['target']> }),
    ...(dependsOn ? { dependsOn: dependsOn as unknown as NonNullable<PathDeclaration<E>['dependsOn']> } : {}),
    ...(review ? { review: review as unknown as NonNullable<PathDeclaration<E>['review']> } : {}),
    ...(previewToken && { previewToken: previewToken as unknown as NonNullable<PathDeclaration<E>['previewToken']> }),
    ...(preview ? { preview: preview as unknown as NonNullable<PathDeclaration<E>['preview']> } : {}),
    ...(actsAs ? { actsAs: actsAs as unknown as NonNullable<PathDeclaration<E>['actsAs']> } : {}),
    ...(otherPaths ? { otherPaths } : {}),
    ...(storedPaths ? { storedPaths: storedPaths as unknown as NonNullable<PathDeclaration<E>['storedPaths']> } : {}),
  });
}

/** All of them: the compiler refuses a trait that is missing here. */
const TRAITS: Readonly<Record<keyof PathTraits, true>> = {
  effect: true,
  whileLocked: true,
  unauthenticated: true,
  bodyBytesMax: true,
  optionalToken: true,
  enabledByListener: true,
  openedToAllBy: true,
  sudo: true,
  whileSealed: true,
  noopWhileSealed: true,
  clientCertificates: true,
  login: true,
  delegatedLogin: true,
  rawBody: true,
  streamedBody: true,
  anyPatch: true,
  headers: true,
  answerHeaders: true,
  work: true,
  localLogin: true,
  neverWrapped: true,
  answerDespiteAuditFailure: true,
  serveDespiteAuditFailure: true,
  keepsUseCount: true,
  arbitraryFields: true,
  moreFields: true,
  auditPublicFields: true,
  secretAnswer: true,
  issues: true,
  hidden: true,
  rootNamespaceOnly: true,
  sinceFormat: true,
  publicOperations: true,
  protocolParameters: true,
  toleratedParameters: true,
  onSecondary: true,
  awaitsServingSites: true,
  onFullDisk: true,
  namespaceOf: true,
  harmless: true,
  checksOtherPaths: true,
  alsoNeeds: true,
};

function pickTraits(spec: PathTraits): PathTraits {
  const names = Object.keys(TRAITS) as (keyof PathTraits)[];
  return Object.fromEntries(names.flatMap((name) => (spec[name] === undefined ? [] : [[name, spec[name]]])));
}
