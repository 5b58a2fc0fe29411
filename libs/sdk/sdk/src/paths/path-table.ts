import { assert } from '@coffer/kernel';
import type { PathDeclaration } from './path.ts';
import { foldName, foldPath } from './spelling.ts';
import type { FoldedPlaces } from './spelling.ts';

/** Where a request's path leads within a mount. */
export interface PathMatch<E> {
  readonly path: PathDeclaration<E>;
  /** Null prototype: names come from declarations, values from the client. */
  readonly captures: Readonly<Record<string, string>>;
  /** The requested path in its one spelling: the names that fold are folded. */
  readonly relativePath: string;
  /** Where these names stand; undefined where the path has none. */
  readonly folded?: FoldedPlaces;
}

/** What the trie finds: the spelling is not looked at yet. */
interface Found<E> {
  readonly path: PathDeclaration<E>;
  readonly captures: Record<string, string>;
  readonly folded?: FoldedPlaces;
}

type Segment =
  | { readonly kind: 'literal'; readonly text: string }
  | { readonly kind: 'one'; readonly name: string; readonly optional: boolean }
  | { readonly kind: 'rest'; readonly name: string; readonly mayBeEmpty: boolean };

interface Rest<E> {
  readonly path: PathDeclaration<E>;
  readonly folded?: FoldedPlaces;
  readonly name: string;
  readonly mayBeEmpty: boolean;
  /** Literal segments that follow it: `:path+/tune`. */
  readonly suffix: readonly string[];
  /** Parameters before it. */
  readonly names: readonly string[];
}

interface Node<E> {
  readonly literals: Map<string, Node<E>>;
  one?: { readonly node: Node<E>; readonly word: boolean };
  /** Longest suffix first. */
  readonly rests: Rest<E>[];
  end?: { readonly path: PathDeclaration<E>; readonly names: readonly string[]; readonly folded?: FoldedPlaces };
}

const PARAMETER = /^:([a-z][a-z0-9_]*)([?*+]?)$/;

/** Splits a pattern. @throws AssertionFailure for one that is not well-formed */
export function parsePattern(pattern: string): readonly Segment[] {
  if (pattern === '') return [];
  const parts = pattern.split('/');
  return parts.map((part, position): Segment => {
    if (!part.startsWith(':')) {
      assert(/^[A-Za-z0-9._~-]+$/.test(part), `pattern ${pattern} has literal segments of safe characters`);
      return { kind: 'literal', text: part };
    }
    const found = PARAMETER.exec(part);
    assert(found !== null, `pattern ${pattern} has well-formed parameters`);
    const [, name = '', suffix = ''] = found;
    const open = suffix === '*' || suffix === '+';
    const rest = parts.slice(position + 1);
    assert(
      open ? rest.every((next) => !next.startsWith(':')) : suffix !== '?' || rest.length === 0,
      `nothing but literals follows the open end of ${pattern}`,
    );
    if (suffix === '*' || suffix === '+') return { kind: 'rest', name, mayBeEmpty: suffix === '*' };
    return { kind: 'one', name, optional: suffix === '?' };
  });
}

/**
 * The declared paths of one engine type as a trie of segments. Literals beat single parameters, which beat rests,
 * whatever the order of declaration; no regular expression ever sees what a client sent.
 */
export class PathTable<E> {
  readonly #root: Node<E> = emptyNode();
  readonly paths: readonly PathDeclaration<E>[];
  /** Whether any names in the paths fold. */
  readonly foldsNames: boolean;

  /** @throws AssertionFailure for two paths of the same shape, or an undeclared parameter */
  constructor(paths: readonly PathDeclaration<E>[]) {
    this.paths = paths;
    for (const path of paths) this.#add(path);
    this.foldsNames = paths.some((path) => foldedPlaces(path, parsePattern(path.pattern)).folded !== undefined);
  }

  #add(path: PathDeclaration<E>): void {
    let node = this.#root;
    const names: string[] = [];
    const segments = parsePattern(path.pattern);
    const folded = foldedPlaces(path, segments);
    for (const [position, segment] of segments.entries()) {
      if (segment.kind === 'literal') {
        let next = node.literals.get(segment.text);
        if (!next) node.literals.set(segment.text, (next = emptyNode()));
        node = next;
        continue;
      }
      assert(segment.name in path.fields, `parameter ${segment.name} of ${path.pattern} is a declared field`);
      if (segment.kind === 'rest') {
        const suffix = segments.slice(position + 1).map((next) => (next.kind === 'literal' ? next.text : ''));
        const { name, mayBeEmpty } = segment;
        this.#addRest(node, { path, name, mayBeEmpty, suffix, names: [...names], ...folded });
        return;
      }
      if (segment.optional) this.#end(node, path, names, folded);
      const word = path.fields[segment.name]?.word === true;
      node.one ??= { node: emptyNode(), word };
      assert(node.one.word === word, `paths like ${path.pattern} agree about the form of ${segment.name}`);
      names.push(segment.name);
      node = node.one.node;
    }
    this.#end(node, path, names, folded);
  }

  #addRest(node: Node<E>, rest: Rest<E>): void {
    const same = node.rests.some((other) => other.suffix.join('/') === rest.suffix.join('/'));
    assert(!same, `no two paths have the shape of ${rest.path.pattern}`);
    node.rests.push(rest);
    node.rests.sort((a, b) => b.suffix.length - a.suffix.length);
  }

  #end(
    node: Node<E>,
    path: PathDeclaration<E>,
    names: readonly string[],
    folded: { readonly folded?: FoldedPlaces },
  ): void {
    assert(node.end === undefined, `no two paths have the shape of ${path.pattern}`);
    node.end = { path, names: [...names], ...folded };
  }

  /** @param relativePath below the mount, without a leading slash */
  match(relativePath: string): (PathMatch<E> & Found<E>) | undefined {
    const found = this.#look(relativePath);
    if (!found) return undefined;
    const { path, captures, folded } = found;
    if (!folded) return { path, captures, relativePath };
    const spelled = foldPath(relativePath, folded);
    if (spelled === relativePath) return { path, captures, relativePath, folded };
    // What is asked for is what the one spelling says, be it another path: `roles/LIST` is `roles/list`.
    const match = this.match(spelled);
    if (match?.path === path) keepWritten(path, captures, match.captures);
    return match;
  }

  #look(relativePath: string): Found<E> | undefined {
    const parts = relativePath === '' ? [] : relativePath.split('/');
    const trailingSlash = parts.length > 0 && parts[parts.length - 1] === '';
    if (trailingSlash) parts.pop();
    return this.#find(this.#root, parts, 0, [], trailingSlash);
  }

  #find(
    node: Node<E>,
    parts: readonly string[],
    at: number,
    values: string[],
    trailingSlash: boolean,
  ): Found<E> | undefined {
    if (at === parts.length && node.end && (!trailingSlash || isFolder(node.end.path))) {
      const { path, names, folded } = node.end;
      const captures = captured(names, values);
      return folded ? { path, captures, folded } : { path, captures };
    }
    const part = parts[at];
    if (part !== undefined) {
      const literal = node.literals.get(part);
      const byLiteral = literal && this.#find(literal, parts, at + 1, values, trailingSlash);
      if (byLiteral) return byLiteral;
      if (node.one && part !== '' && (!node.one.word || isWord(part))) {
        values.push(part);
        const byOne = this.#find(node.one.node, parts, at + 1, values, trailingSlash);
        if (byOne) return byOne;
        values.pop();
      }
    }
    for (const rest of node.rests) {
      const found = matchRest(rest, parts, at, values, trailingSlash);
      if (found) return found;
    }
    return undefined;
  }
}

/** See `FieldOptions.word`. */
function isWord(text: string): boolean {
  return !/[^\w.-]/.test(text) && /^\w/.test(text) && /\w$/.test(text);
}

/** Only what can be listed may be asked for with a trailing slash. */
function isFolder<E>(path: PathDeclaration<E>): boolean {
  return path.operations.list !== undefined || path.operations.scan !== undefined;
}

function emptyNode<E>(): Node<E> {
  return { literals: new Map(), rests: [] };
}

function matchRest<E>(
  rest: Rest<E>,
  parts: readonly string[],
  at: number,
  values: readonly string[],
  trailingSlash: boolean,
): Found<E> | undefined {
  const end = parts.length - rest.suffix.length;
  if (end < at || (end === at && !rest.mayBeEmpty)) return undefined;
  if (rest.suffix.some((text, index) => parts[end + index] !== text)) return undefined;
  const captures = captured(rest.names, values);
  captures[rest.name] =
    parts.slice(at, end).join('/') + (trailingSlash && rest.suffix.length === 0 && end > at ? '/' : '');
  return rest.folded ? { path: rest.path, captures, folded: rest.folded } : { path: rest.path, captures };
}

/** Where a pattern has names that fold. @throws AssertionFailure for a spelling that only values of fields can have */
function foldedPlaces(
  { pattern, fields }: Pick<PathDeclaration, 'pattern' | 'fields'>,
  segments: readonly Segment[],
): { readonly folded?: FoldedPlaces } {
  const single: number[] = [];
  let restFrom = Number.POSITIVE_INFINITY;
  let folderFrom: number | undefined;
  for (const [at, segment] of segments.entries()) {
    const spelling = segment.kind === 'literal' ? undefined : fields[segment.name]?.spelling;
    if (spelling === undefined) continue;
    if (spelling === 'folder') {
      // What follows it comes after its slash.
      if (segment.kind === 'rest' && at === segments.length - 1) folderFrom = at;
      continue;
    }
    assert(spelling === 'folded', `names in the path ${pattern} fold, or are as they are written`);
    if (segment.kind === 'one') single.push(at);
    else {
      // All from here on is folded, so what follows must be its own folded form.
      const isFolded = segments
        .slice(at + 1)
        .every((next) => next.kind === 'literal' && next.text === foldName(next.text));
      assert(isFolded, `only lower-case literals follow the names that fold in ${pattern}`);
      restFrom = at;
    }
  }
  if (single.length === 0 && restFrom === Number.POSITIVE_INFINITY && folderFrom === undefined) return {};
  return { folded: { single, restFrom, ...(folderFrom === undefined ? {} : { folderFrom }) } };
}

/** Gives the handler as it was sent what it wants so. */
function keepWritten<E>(
  { fields }: PathDeclaration<E>,
  written: Readonly<Record<string, string>>,
  captures: Record<string, string>,
): void {
  for (const [name, value] of Object.entries(written)) if (fields[name]?.asWritten) captures[name] = value;
}
function captured(names: readonly string[], values: readonly string[]): Record<string, string> {
  const captures = Object.create(null) as Record<string, string>;
  names.forEach((name, index) => {
    captures[name] = values[index] ?? '';
  });
  return captures;
}
