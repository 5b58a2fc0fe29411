import { DatabaseFailure } from '../driver/database-driver.ts';
import { statementBudget } from '../driver/statement-budget.ts';

/** A text or a name in quotation marks, a comment, or a placeholder outside of these. Each may lack its end. */
const PIECE = /(["'])(?:(?!\1)[^\\]|\\[^])*\1?|--.*|\/\*[^]*?(?:\*\/|$)|\{\{\w+\}\}/g;
const PLACEHOLDER = /\{\{(\w+)\}\}/g;
/** What InfluxQL takes for a name without quotation marks. */
const PLAIN = /^[A-Za-z_]\w*$/;

/** A value as it stands between quotation marks of either kind (InfluxQL 1.x, "Identifiers" and "Strings"). */
export const escaped = (value: string): string => value.replace(/["'\\]/g, '\\$&').replaceAll('\n', '\\n');

/**
 * Puts values into what an operator wrote, and makes one query of it. A value stays what it is, whatever is in it.
 *
 * @param values what stands for `{{name}}`, `{{password}}` and the like; other placeholders stay as they are
 * @throws DatabaseFailure `settings` for a value that stands in no quotation marks and needs some,
 *   and for texts that get too long
 */
export function fillStatements(statements: readonly string[], values: Readonly<Record<string, string>>): string {
  const budget = statementBudget();
  const fill = (piece: string): string =>
    piece.replace(PLACEHOLDER, (placeholder, name: string) => {
      const value = Object.hasOwn(values, name) ? values[name] : undefined;
      if (value === undefined || /^[-/]/.test(piece)) return placeholder;
      budget.spend(value.length);
      if (piece !== placeholder) return escaped(value);
      if (PLAIN.test(value)) return value;
      throw new DatabaseFailure(
        'settings',
        `${placeholder} must be quoted in the statements: "{{username}}", '{{password}}'`,
      );
    });
  const text = statements.join('\n;');
  budget.spend(text.length);
  return text.replace(PIECE, fill);
}
