/** Where something stands in a file; both count from 1, columns in UTF-16 units. */
export interface Position {
  readonly line: number;
  readonly column: number;
}

export type HclValue =
  | { readonly kind: 'string'; readonly value: string; readonly at: Position }
  | { readonly kind: 'number'; readonly value: number; readonly text: string; readonly at: Position }
  | { readonly kind: 'bool'; readonly value: boolean; readonly at: Position }
  | { readonly kind: 'null'; readonly at: Position }
  | { readonly kind: 'list'; readonly items: readonly HclValue[]; readonly at: Position }
  | HclObject;

/** A file, the body of a block, or `{ … }`. */
export interface HclObject {
  readonly kind: 'object';
  readonly items: readonly HclItem[];
  readonly at: Position;
}

/** `key = value`, or a block `key "label" { … }`. The same key may come several times. */
export interface HclItem {
  readonly key: string;
  readonly labels: readonly string[];
  readonly value: HclValue;
  readonly block: boolean;
  readonly at: Position;
}

/** A mistake in a file: says where, and what was expected. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
  readonly file: string;
  readonly position: Position | undefined;
  /** The message without file and position. */
  readonly reason: string;

  constructor(file: string, position: Position | undefined, text: string) {
    super(position ? `${file}:${String(position.line)}:${String(position.column)}: ${text}` : `${file}: ${text}`);
    this.file = file;
    this.position = position;
    this.reason = text;
  }
}

/** Bounds on what is parsed, checked before descending, so that hostile input costs little. */
export const HCL_LIMITS = { charsMax: 4 * 1024 * 1024, depthMax: 64, itemsMax: 200_000 } as const;

/**
 * The JSON that a value stands for, the whole of it.
 *
 * @param file named in errors
 * @throws ConfigError for what JSON has no place for: a key that comes twice, and labels
 */
export function plainValue(value: HclValue, file = 'input'): unknown {
  switch (value.kind) {
    case 'string':
    case 'number':
    case 'bool':
      return value.value;
    case 'null':
      return null;
    case 'list':
      return value.items.map((item) => plainValue(item, file));
    case 'object':
      return Object.fromEntries(itemsOnce(value, file).map((item) => [item.key, plainValue(item.value, file)]));
  }
}

/**
 * Members of an object that has each key once, and no labels: nobody can see which one of two counts.
 *
 * @param keyOf what makes two keys one
 * @throws ConfigError saying where the second one is
 */
export function itemsOnce(object: HclObject, file: string, keyOf = (key: string) => key): readonly HclItem[] {
  const lines = new Map<string, number>();
  for (const { key, labels, at } of object.items) {
    const line = lines.get(keyOf(key));
    if (line !== undefined) throw new ConfigError(file, at, `"${key}" is already set in line ${String(line)}`);
    if (labels.length > 0) throw new ConfigError(file, at, `"${key}": expected no labels after it`);
    lines.set(keyOf(key), at.line);
  }
  return object.items;
}
