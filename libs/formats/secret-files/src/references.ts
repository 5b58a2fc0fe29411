import { isWithin, stageOf } from './environment-names.ts';
import { displayJson, displayKey } from './values.ts';
import type { Values } from './values.ts';

/** `$${`, which is a literal `${`; `${KEY}`; `${PATH#KEY}`. */
export const REFERENCE = /\$\$\{|\$\{(?:([\w.-]+)|([^{}#\n/]*\/[^{}#\n]+)#([^{}\n]+))\}/g;

/** A reference in the value of `key`. It holds nothing else of that value. */
export interface Reference {
  readonly key: string;
  readonly text: string;
  /** Undefined for `${KEY}`. */
  readonly path: string | undefined;
  readonly targetKey: string;
}

/** Each reference of each string value, once. */
export const referencesIn = (values: Values): readonly Reference[] =>
  Object.entries(values).flatMap(([key, value]) => {
    const matches = typeof value === 'string' ? [...value.matchAll(REFERENCE)] : [];
    return [...new Map(matches.map((match) => [match[0], match])).values()].flatMap(
      ([text, ownKey, path, targetKey = ownKey]) =>
        targetKey === undefined ? [] : { key, text, path: path?.replaceAll(/^\/+|(?<!\/)\/+$/g, ''), targetKey },
    );
  });

/** With any other segment, a request could leave the mount. */
export const isValidPath = (path: string): boolean =>
  path.split('/').every((segment) => !['', '.', '..'].includes(segment));

/** The secret that holds some references, or will hold them. All paths include their mounts. */
export interface ReferenceHolder {
  readonly path: string;
  /** Further paths of its own environment. */
  readonly own?: readonly string[];
  /** Its counterparts in other environments. */
  readonly others: readonly string[];
  /** Gets no path for `${KEY}`. Returns undefined if it is unknown. */
  readonly has: (path: string | undefined, key: string) => boolean | undefined;
}

export interface CheckedReference extends Reference {
  readonly problem: keyof typeof REFERENCE_PROBLEMS | undefined;
}

export const REFERENCE_PROBLEMS = {
  'other-environment': 'points to another environment',
  unresolved: 'would not resolve',
  unknown: 'could not be checked',
} as const;

/** `secret/dev` for `secret/dev/app` beside `secret/prod/app`. */
function environmentOf(path: string, beside: string): string {
  const segments = path.split('/');
  const others = beside.split('/');
  const at = segments.findIndex((segment, index) => segment !== others[index]);
  return at < 0 ? path : segments.slice(0, at + 1).join('/');
}

function isElsewhere(path: string, holder: ReferenceHolder): boolean {
  if (holder.own?.some((each) => isWithin(path, each))) return false;
  const environments = holder.others.map((other) => environmentOf(other, holder.path));
  if (environments.some((each) => isWithin(path, each) && !isWithin(holder.path, each))) return true;
  // `prod-eu` and `prod-us` are siblings of the same stage.
  const forks = [environmentOf(path, holder.path), environmentOf(holder.path, path)];
  if (
    !isWithin(path, holder.path) &&
    !isWithin(holder.path, path) &&
    forks.every((each) => stageOf(each.replace(/.*\//, '')))
  )
    return true;
  const stagesIn = (each: string): readonly string[] => each.split('/').flatMap((name) => stageOf(name) ?? []);
  const stages = stagesIn(path);
  return stages.length > 0 && !stagesIn(holder.path).some((stage) => stages.includes(stage));
}

function problemOf({ key, path, targetKey }: Reference, holder: ReferenceHolder): CheckedReference['problem'] {
  if (path !== undefined && !isValidPath(path)) return 'unresolved';
  if (path !== undefined && isElsewhere(path, holder)) return 'other-environment';
  if ((path ?? holder.path) === holder.path && targetKey === key) return 'unresolved';
  const exists = holder.has(path, targetKey);
  return exists === undefined ? 'unknown' : exists ? undefined : 'unresolved';
}

/** Checks the direct targets only: their own references may be unreadable. */
export const checkReferences = (all: readonly Reference[], holder: ReferenceHolder): readonly CheckedReference[] =>
  all.map((reference) => ({ ...reference, problem: problemOf(reference, holder) }));

/** A sentence that is safe for terminals. @param holder the name of the secret or environment */
export function describeReference({ key, text, path, problem }: CheckedReference, holder: string): string {
  const unless = problem === 'unresolved' && path === undefined ? ' unless another path sets that key' : '';
  const which = problem ? `, which ${REFERENCE_PROBLEMS[problem]}${unless}` : '';
  return `${displayKey(key)} in ${holder} refers to ${displayJson(text).slice(1, -1)}${which}.`;
}
