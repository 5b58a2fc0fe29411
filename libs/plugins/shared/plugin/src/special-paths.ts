/** A server authorizes a plugin's requests by patterns, in which `+` is one segment and a final `*` is anything. */
import { needsSudo } from '@coffer/core-authorizer';
import { parsePattern } from '@coffer/sdk';
import type { Operation, PathDeclaration } from '@coffer/sdk';

type Path = PathDeclaration<unknown>;
type Access = 'unauthenticated' | 'sudo' | 'token';
type Pattern = readonly string[];

/** Stands for one segment that is not empty. The server's `+` also matches an empty one. */
const ONE = '+';
const REST = '*';

/** The patterns of paths that need `sudo` (`root`), and of those that need no token. */
export interface SpecialPaths {
  readonly root: readonly string[];
  readonly unauthenticated: readonly string[];
}

/** @throws Error where a pattern would also match a path that needs other access */
export function specialPaths(paths: readonly Path[]): SpecialPaths {
  const patternsFor = (access: Access): string[] =>
    paths
      .filter((path) => accessOf(path) === access)
      .flatMap((path) => {
        // Vault knows no `+` in the patterns for sudo.
        const patterns = access === 'sudo' ? patternsOf(path).map(asPrefix) : patternsOf(path);
        const others = paths.filter((other) => accessOf(other) !== access);
        for (const pattern of patterns) refuseOverlap(path, access, pattern, others);
        return patterns.map((pattern) => pattern.join('/'));
      });
  return { root: [...new Set(patternsFor('sudo'))], unauthenticated: [...new Set(patternsFor('unauthenticated'))] };
}

function accessOf(path: Path): Access {
  if (path.unauthenticated) return 'unauthenticated';
  const needs = new Set(Object.keys(path.operations).map((operation) => needsSudo(path, operation as Operation)));
  if (needs.size > 1 || (needsSudo(path, 'create') && path.operations.update && !needsSudo(path, 'update')))
    throw new Error(`path "${path.pattern}" needs sudo for some operations only: a plugin needs it for all or none`);
  return needs.has(true) ? 'sudo' : 'token';
}

/** Together they match every request for the path. */
function patternsOf(path: Path): Pattern[] {
  const ends: Pattern[] = [];
  const whole: string[] = [];
  for (const segment of parsePattern(path.pattern)) {
    if (segment.kind === 'rest') return [...(segment.mayBeEmpty ? [whole] : []), [...whole, REST]];
    if (segment.kind === 'one' && segment.optional) ends.push([...whole]);
    whole.push(segment.kind === 'literal' ? segment.text : ONE);
  }
  ends.push(whole);
  const isFolder = path.operations.list !== undefined || path.operations.scan !== undefined;
  return ends.flatMap((end) => (end.length === 0 ? [['']] : isFolder ? [end, [...end, '']] : [end]));
}

const asPrefix = (pattern: Pattern): Pattern =>
  pattern.includes(ONE) ? [...pattern.slice(0, pattern.indexOf(ONE)), REST] : pattern;

function refuseOverlap(path: Path, access: Access, pattern: Pattern, others: readonly Path[]): void {
  const other = others.find((each) => patternsOf(each).some((theirs) => overlaps(pattern, theirs)));
  if (!other) return;
  throw new Error(
    `path "${path.pattern}" is declared ${access}, but its pattern "${pattern.join('/')}" also matches ` +
      `"${other.pattern}", which is not: give one of them another prefix`,
  );
}

/** @param told as the server reads it */
function overlaps([told, ...toldRest]: Pattern, [own, ...ownRest]: Pattern): boolean {
  if (told === undefined || own === undefined) return told === own;
  if (told === REST || own === REST) return true;
  return (told === ONE || told === own || (own === ONE && told !== '')) && overlaps(toldRest, ownRest);
}
