import { visibleLine } from '@coffer/kernel';
import { atTerminal } from './streams.ts';

const GLUE = '    ';

/** Of any number of them: a function takes some 100,000 arguments, and a value may have more lines. */
const largest = (numbers: readonly number[]): number => numbers.reduce((most, one) => Math.max(most, one), 0);

/**
 * Rows of cells in columns; empty cells say n/a.
 *
 * @param forPeople a cell must not look like several rows; programs get its lines as they are
 */
export function table(rows: readonly (readonly string[])[], forPeople = atTerminal()): string {
  const text = (cell: string): string => (forPeople ? visibleLine(cell.trim()) : cell.trim()) || 'n/a';
  const shown = rows.map((row) => row.map(text));
  const columns = largest(shown.map((row) => row.length));
  const widths = Array.from({ length: columns }, (_, column) => largest(shown.map((row) => width(row[column] ?? ''))));
  return shown
    .map((row) =>
      row
        .map((cell, column) =>
          column === row.length - 1 ? cell : cell + ' '.repeat((widths[column] ?? 0) - width(cell)),
        )
        .join(GLUE),
    )
    .join('\n');
}

/** With a line of dashes under the titles. */
export function titledTable(titles: readonly string[], rows: readonly (readonly string[])[]): string {
  return table([titles, titles.map((title) => '-'.repeat(title.length)), ...rows]);
}

/** The longest line of a cell, in characters. */
function width(cell: string): number {
  return largest(cell.split('\n').map((line) => [...line].length));
}

/** `== Title ==`, as wide as the table below it. */
export function heading(title: string, below: string): string {
  const total = largest(below.split('\n').map((line) => line.trimEnd().length));
  const equals = Math.max(2, Math.floor((total - title.length - 2) / 2));
  return `${'='.repeat(equals)} ${title} ${'='.repeat(equals)}`;
}
