import { isDeepStrictEqual } from 'node:util';
import { InjectionError } from './annotations.ts';

/** An operation of a JSON patch (RFC 6902). */
export interface PatchOperation {
  readonly op: string;
  readonly path: string;
  readonly from?: string;
  readonly value?: unknown;
}

type Parent = Record<string, unknown> | unknown[];

const NEED_VALUES: readonly string[] = ['add', 'replace', 'test'];
const SHOWN_LENGTH_MAX = 100;
const OPERATIONS_MAX = 1000;
/**
 * Characters of JSON that all `copy` of a patch make together. Only they make more of a document than the patch itself
 * brings: a list that is copied into itself again and again doubles each time.
 */
const COPIED_LENGTH_MAX = 256 * 1024;

/**
 * Changes a copy of a document.
 *
 * Anyone who creates a pod writes these patches. The library `rfc6902` is unfit for that: it follows inherited members,
 * so a path such as `/toString/x` would change objects that the whole process shares.
 *
 * @throws InjectionError for a path that leads nowhere, a test that fails, what is no operation, and too much
 */
export function patched<T extends object>(document: T, operations: readonly PatchOperation[]): T {
  if (operations.length > OPERATIONS_MAX)
    throw new InjectionError(
      `JSON patch: expected at most ${String(OPERATIONS_MAX)} operations, got ${String(operations.length)}`,
    );
  const root = { document: JSON.parse(JSON.stringify(document)) as unknown };
  let copied = 0;
  const copyOf = (value: unknown, path: string): unknown => {
    const text = JSON.stringify(value);
    copied += text.length;
    if (copied > COPIED_LENGTH_MAX)
      throw refused(path, `expected copies of at most ${String(COPIED_LENGTH_MAX)} characters together`);
    return JSON.parse(text);
  };
  for (const operation of operations) {
    if (!isOperation(operation)) {
      const shown = JSON.stringify(operation).slice(0, SHOWN_LENGTH_MAX);
      throw new InjectionError(`JSON patch: expected op, path, and from or value where op needs it, got ${shown}`);
    }
    apply(root, operation, copyOf);
  }
  return root.document as T;
}

/** Patches are written by hand, and read as any JSON. */
function isOperation(operation: unknown): operation is PatchOperation {
  if (typeof operation !== 'object' || operation === null) return false;
  const { op, path, from, value } = operation as Partial<PatchOperation>;
  if (typeof op !== 'string' || typeof path !== 'string') return false;
  if (op === 'move' || op === 'copy') return typeof from === 'string';
  return !NEED_VALUES.includes(op) || value !== undefined;
}

function apply(
  root: Record<string, unknown>,
  { op, path, from = '', value }: PatchOperation,
  copyOf: (value: unknown, path: string) => unknown,
): void {
  switch (op) {
    case 'add':
      add(root, path, value);
      return;
    case 'remove':
      take(root, path);
      return;
    case 'replace':
      take(root, path);
      add(root, path, value);
      return;
    case 'move':
      add(root, path, take(root, from));
      return;
    case 'copy':
      add(root, path, copyOf(find(root, from), path));
      return;
    case 'test':
      if (!isDeepStrictEqual(find(root, path), value))
        throw refused(path, 'the test operation found a different value');
      return;
    default:
      throw refused(path, `${JSON.stringify(op)} is not a valid operation`);
  }
}

const refused = (path: string, why: string): InjectionError => new InjectionError(`JSON patch: ${path}: ${why}`);

/** The last name of a path, and what has it. */
function place(root: Record<string, unknown>, path: string): { readonly parent: Parent; readonly name: string } {
  const names = ['document', ...path.split('/').slice(1)].map((name) =>
    name.replaceAll('~1', '/').replaceAll('~0', '~'),
  );
  const name = names.pop() ?? '';
  let parent: unknown = root;
  for (const step of names) parent = own(parent, step, path);
  if (typeof parent !== 'object' || parent === null) throw refused(path, 'the target does not exist');
  return { parent: parent as Parent, name };
}

function own(parent: unknown, name: string, path: string): unknown {
  if (typeof parent === 'object' && parent !== null && Object.hasOwn(parent, name))
    return (parent as Record<string, unknown>)[name];
  throw refused(path, `there is no "${name}"`);
}

function find(root: Record<string, unknown>, path: string): unknown {
  const { parent, name } = place(root, path);
  return own(parent, name, path);
}

function add(root: Record<string, unknown>, path: string, value: unknown): void {
  const { parent, name } = place(root, path);
  if (Array.isArray(parent)) {
    const at = name === '-' ? parent.length : Number(name);
    if (!Number.isInteger(at) || at < 0 || at > parent.length) throw refused(path, 'the index is out of range');
    parent.splice(at, 0, value);
  } else {
    // As a member of its own, whatever its name.
    Object.defineProperty(parent, name, { value, enumerable: true, configurable: true, writable: true });
  }
}

function take(root: Record<string, unknown>, path: string): unknown {
  const { parent, name } = place(root, path);
  const value = own(parent, name, path);
  if (Array.isArray(parent)) parent.splice(Number(name), 1);
  else delete parent[name];
  return value;
}
