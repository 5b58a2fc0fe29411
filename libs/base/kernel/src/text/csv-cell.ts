/**
 * The start of a formula (CWE-1236), also in full-width characters. Spreadsheets that split at `;` or tabs ignore the
 * quotes within a line, so a cell may begin after those, or after a line break, too.
 */
const FORMULA = /(^|[;\t\r\n])(?=[ "]*[=+\-@\uFF1D\uFF0B\uFF0D\uFF20])/g;

/** Users choose these strings. A leading `'` makes a spreadsheet show one as text. */
export function csvCell(value: string): string {
  const text = (/^[\t\r]/.test(value) ? "'" : '') + value.replaceAll(FORMULA, "$1'");
  return /[",;\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
