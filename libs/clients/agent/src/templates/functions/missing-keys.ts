/* By default, a template may test a missing key or replace it with a default. Any other use of it is an error. */
import { acceptingMissing } from '@coffer/go-template';
import type { Functions } from './define.ts';

/** See `TemplateWorld.rejectsMissing`. */
export const REJECTS_MISSING = {
  advice: 'test it with "if", give a default with "or", or set error_on_missing_key = false',
  printers: new Set([
    ...['print', 'printf', 'println', 'html', 'js', 'urlquery'],
    ...['sprig_cat', 'sprig_quote', 'sprig_squote', 'sprig_toString', 'spew_sprintf'],
  ]),
} as const;

/** Go's own are `and`, `or`, `not` and the comparisons. */
const TESTS = new Set([
  'contains',
  'containsAll',
  'containsAny',
  'containsNone',
  'containsNotAll',
  'in',
  'sprig_all',
  'sprig_any',
  'sprig_coalesce',
  'sprig_deepEqual',
  'sprig_default',
  'sprig_empty',
  'sprig_has',
  'sprig_kindIs',
  'sprig_kindOf',
  'sprig_mustHas',
  'sprig_ternary',
  'sprig_typeIs',
  'sprig_typeIsLike',
  'sprig_typeOf',
]);

/** Lets those of the functions that test a value, or choose one, take a missing key. */
export const withTestsOfMissingKeys = (functions: Functions): Functions =>
  Object.fromEntries(
    Object.entries(functions).map(([name, declared]) => [
      name,
      TESTS.has(name) ? acceptingMissing(declared) : declared,
    ]),
  );
