import { assert } from '@coffer/kernel';
import type { Fields } from '../fields/field.ts';
import { withOneLineFields } from '../fields/one-line-fields.ts';
import type { DeclaredOperation, OperationDeclaration, PathDeclaration, PathSpec, TypedOperation } from './path.ts';
import type { Operation } from '../request.ts';
import type { AnyData } from '../responses/returns.ts';

const DECLARED: readonly DeclaredOperation[] = ['read', 'head', 'update', 'patch', 'delete', 'list', 'scan'];

/** A `PathSpec` with the type of each operation's data. */
export interface TypedPathSpec<E, F extends Fields, R, U, P, D, L, S> extends Omit<PathSpec<E, F>, DeclaredOperation> {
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
  // All other members stay, also the traits that only `defineCorePath` knows.
  const members = Object.entries(spec).filter(
    ([name, value]) => value !== undefined && !DECLARED.includes(name as DeclaredOperation),
  );
  return Object.freeze({
    ...Object.fromEntries(members),
    pattern,
    fields: withOneLineFields(pattern, spec.fields),
    operations: Object.freeze(operations),
  }) as PathDeclaration<E>;
}
