import { encodeText, parseFrozen } from './json-record.ts';

/** Begins a row. No JSON does: a program that does not know rows fails with one, and takes it for nothing else. */
const MARK = 'r';

/** Whether a stored record is a row, and no JSON. */
export const isRow = (bytes: Uint8Array): boolean => bytes[0] === MARK.charCodeAt(0);

/** Members that are never left out. */
type Always<T> = { [Name in keyof T]-?: undefined extends T[Name] ? never : Name }[keyof T] & string;

/**
 * A short form for records of which there are millions: their values without their names. A row is the mark and a JSON
 * array of the columns; members that have no column follow as one object.
 */
export class RowForm<T extends object> {
  readonly #columns: readonly Always<T>[];
  readonly #isColumn: ReadonlySet<string>;

  /** @param columns are part of the data format: none may be added, dropped or moved */
  constructor(columns: readonly Always<T>[]) {
    this.#columns = columns;
    this.#isColumn = new Set(columns);
  }

  /** Shares its buffer, as `encodeJson`. */
  encode(record: T): Uint8Array {
    const row: unknown[] = this.#columns.map((name) => record[name]);
    let others: Partial<T> | undefined;
    for (const name in record) if (!this.#isColumn.has(name)) (others ??= {} as Partial<T>)[name] = record[name];
    if (others) row.push(others);
    return encodeText(MARK + JSON.stringify(row));
  }

  /** Reads a row, or the record as JSON. The result is frozen deeply. @throws SyntaxError for what is neither */
  parse(bytes: Uint8Array): T {
    if (!isRow(bytes)) return parseFrozen(bytes) as T;
    const row = parseFrozen(bytes.subarray(MARK.length)) as readonly unknown[];
    const record = Object.fromEntries(this.#columns.map((name, at) => [name, row[at]]));
    return Object.freeze(Object.assign(record, row[this.#columns.length])) as T;
  }
}
