import type { TextBudget } from '@coffer/kernel';
import { printed, shown } from '../format/print.ts';
import { NO_FLAGS } from '../format/flags.ts';
import { formatted } from '../format/printf.ts';
import { acceptingMissing, isTrue } from '../value.ts';
import type { TemplateFunction } from '../value.ts';
import { called } from './call.ts';
import { COMPARISONS } from './comparison.ts';
import { ELEMENTS, INDEX_WITH_MISSING } from './elements.ts';
import { ESCAPERS } from './escapers.ts';

/** `and` and `or` do not evaluate all their arguments: the engine has them itself. */
const OWN_FUNCTIONS = ['and', 'or'];

/** The functions that every template has. @see https://pkg.go.dev/text/template#hdr-Functions */
const PLAIN: Readonly<Record<string, TemplateFunction>> = {
  ...Object.fromEntries(Object.entries(COMPARISONS).map(([name, compare]) => [name, acceptingMissing(compare)])),
  ...ELEMENTS,
  ...ESCAPERS,
  not: { parameters: ['any'], acceptsMissing: true, run: (value) => !isTrue(value) },
  print: { parameters: [], rest: 'any', seesTypes: true, run: (...values) => printed(values) },
  println: {
    parameters: [],
    rest: 'any',
    seesTypes: true,
    run: (...values) => `${values.map((value) => shown(value, 'v', NO_FLAGS)).join(' ')}\n`,
  },
  call: { parameters: ['any'], rest: 'any', seesTypes: true, run: called },
};

export const BUILTIN_NAMES: readonly string[] = [...Object.keys(PLAIN), ...OWN_FUNCTIONS, 'printf'];

export const builtins = (
  budget: TextBudget,
  rejectsMissing: boolean,
): readonly (readonly [string, TemplateFunction])[] => [
  ...Object.entries(rejectsMissing ? { ...PLAIN, index: INDEX_WITH_MISSING } : PLAIN),
  [
    'printf',
    {
      parameters: ['string'],
      rest: 'any',
      seesTypes: true,
      run: (format, ...values) => formatted(String(format), values, (characters) => budget.spend(characters)),
    },
  ],
];
