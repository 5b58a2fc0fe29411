import Range from 'semver/classes/range.js';
import SemVer from 'semver/classes/semver.js';
import { GoStruct, TemplateError } from '@coffer/go-template';
import type { Value } from '@coffer/go-template';
import { giving, of } from '../define.ts';
import type { Functions } from '../define.ts';

const TYPE = '*semver.Version';
/** Sprig takes a `v` before a version, and one without its minor or patch number. */
const VERSION = /^v?(\d{1,15})(?:\.(\d{1,15}))?(?:\.(\d{1,15}))?([-+].+)?$/;
const COMPARISON = /(!=|[<>]=?|=[<>]?|~>?|\^)?\s*v?((?:\d+|[xX*])(?:\.(?:\d+|[xX*])){0,2})(-[\w.-]+)?(?:\+[\w.-]+)?/g;
const OPERATORS: Readonly<Record<string, string>> = { '=>': '>=', '=<': '<=', '~>': '~', '!=': '' };

/** The library throws a TypeError, which quotes the text. */
function orFail<T>(what: string, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw error instanceof TypeError ? new TemplateError(`invalid ${what}`) : error;
  }
}

function parsed(text: string): SemVer {
  const [whole, major, minor = 0, patch = 0, rest = ''] = VERSION.exec(text) ?? [];
  return orFail('semantic version', () => new SemVer(whole ? [major, minor, patch].map(Number).join('.') + rest : ''));
}

function versionOf(value: Value): SemVer {
  if (!(value instanceof GoStruct) || value.type !== TYPE) throw new TemplateError('expected a version from semver');
  return parsed(String(value.methods.get('String')?.run()));
}

function versionValue(original: string): GoStruct {
  const version = parsed(original);
  const { major, minor, patch, prerelease, build } = version;
  const text = version.version + (build.length > 0 ? `+${build.join('.')}` : '');
  const number = (value: number): Functions[string] =>
    giving(
      'uint64',
      of([], () => BigInt(value)),
    );
  const next = (...numbers: readonly number[]): Functions[string] => of([], () => versionValue(numbers.join('.')));
  const compared = (run: (order: number) => Value): Functions[string] =>
    of(['any'], (other) => run(version.compare(versionOf(other))));
  const methods = {
    Compare: compared(BigInt),
    Equal: compared((order) => order === 0),
    GreaterThan: compared((order) => order > 0),
    GreaterThanEqual: compared((order) => order >= 0),
    IncMajor: next(major + 1),
    IncMinor: next(major, minor + 1),
    IncPatch: next(major, minor, prerelease.length > 0 ? patch : patch + 1),
    LessThan: compared((order) => order < 0),
    LessThanEqual: compared((order) => order <= 0),
    Major: number(major),
    MarshalJSON: of([], () => `"${text}"`),
    Metadata: of([], () => build.join('.')),
    Minor: number(minor),
    Original: of([], () => original),
    Patch: number(patch),
    Prerelease: of([], () => prerelease.join('.')),
    String: of([], () => text),
  };
  return new GoStruct(TYPE, new Map(), new Map(Object.entries(methods)));
}

/**
 * Whether a version meets all comparisons of a list. Sprig's lists differ from npm's: they have commas and `!=`, and
 * one prerelease in a list admits all prereleases.
 */
function meetsAll(list: string, version: SemVer): boolean {
  const plain = list.replace(/(\S+)\s+-\s+(\S+)/g, '>=$1 <=$2');
  const comparisons = [...plain.matchAll(COMPARISON)];
  if (comparisons.length === 0 || /[^\s,]/.test(plain.replace(COMPARISON, '')))
    throw new TemplateError('invalid constraint');
  if (version.prerelease.length > 0 && comparisons.every(([, , , prerelease]) => !prerelease)) return false;
  return comparisons.every(([, operator = '', numbers = '', prerelease = '']) => {
    const isFull = /^\d+\.\d+\.\d+$/.test(numbers);
    const text = `${OPERATORS[operator] ?? operator}${numbers}${isFull ? prerelease : ''}`;
    return (
      orFail('constraint', () => new Range(text, { includePrerelease: true })).test(version) !== (operator === '!=')
    );
  });
}

export const SPRIG_VERSIONS: Functions = {
  semver: of(['string'], versionValue),
  semverCompare: of(['string', 'string'], (constraint, text) =>
    constraint
      .split('||')
      .map((list) => meetsAll(list, parsed(text)))
      .includes(true),
  ),
};
