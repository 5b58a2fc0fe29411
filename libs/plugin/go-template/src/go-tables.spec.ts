import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fromBytesText } from './bytes-text.ts';
import { FUNCTIONS, valueOf } from './go-tables.fixture.ts';
import type { Written } from './go-tables.fixture.ts';
import { GoTemplate } from './go-template.ts';
import { TemplateError } from './template-error.ts';

interface Outcome {
  readonly text?: string;
  readonly fails?: 'reading' | 'running';
}

interface Row extends Outcome {
  readonly template: string;
  readonly delimiters?: readonly [string, string];
  readonly dot?: Written;
  /** What Go has and our values have not: a key of `LACKING`. */
  readonly lacks?: string;
}

/** How many rows need a kind of value that no secret, and no function of ours, gives to a template. */
const LACKING = {
  // `call .F`: JSON holds no functions.
  'functions as values': 12,
  // `range` over `iter.Seq`, which is a function, too.
  iterators: 10,
  // `%T` of `int8` or `uintptr`: all whole numbers here are `int`.
  'sizes of whole numbers': 10,
  // Types with a method `String` or `Error`.
  'values that print themselves': 9,
  // A nil that has a type and methods; a pointer that is compared as such.
  pointers: 7,
  // `slice` beyond the length of a list, into the memory behind it.
  capacity: 2,
  // `eq` of two structures, field by field.
  'structures by value': 2,
};

const { shared, rows } = JSON.parse(readFileSync(join(import.meta.dirname, '../testdata/tables.json'), 'utf8')) as {
  readonly shared: Readonly<Record<string, Written>>;
  readonly rows: readonly Row[];
};

function outcomeOf({ template, delimiters: [left, right] = ['{{', '}}'], dot }: Row): Outcome {
  let fails: Outcome['fails'] = 'reading';
  try {
    const read = new GoTemplate(template, { functions: Object.keys(FUNCTIONS), left, right });
    fails = 'running';
    const value = dot === undefined ? undefined : valueOf(dot, shared);
    return { text: fromBytesText(read.run(value, { functions: Object.entries(FUNCTIONS) })) };
  } catch (error) {
    if (error instanceof TemplateError) return { fails };
    throw error;
  }
}

function agrees(row: Row): boolean {
  const { text, fails } = outcomeOf(row);
  return text === row.text && fails === row.fails;
}

describe("the test tables of Go's templates", () => {
  it('come out as in Go: the same text, or a failure at the same step', () => {
    const judged = rows.filter(({ lacks }) => lacks === undefined);
    expect(judged).toHaveLength(672);
    expect(judged.filter((row) => !agrees(row)).map((row) => ({ ...row, ours: outcomeOf(row) }))).toEqual([]);
  });

  it('are left out only where they differ, and for a reason that is named', () => {
    const left = rows.filter(({ lacks }) => lacks !== undefined);
    expect(left.filter(agrees)).toEqual([]);
    const counts = [...Map.groupBy(left, ({ lacks }) => lacks)].map(([lacks, { length }]) => [lacks, length]);
    expect(Object.fromEntries(counts)).toEqual(LACKING);
  });
});
