import { parseCondition } from '@coffer/conditions';
import type { Condition, ConditionTerms } from '@coffer/conditions';
import { RE2JS } from 're2js';
import type { ConfigBlock } from './config-block.ts';

export type Tags = Readonly<Record<string, string>>;
export type Filter = Condition<{ readonly name: string; readonly tags: Tags }>;
type Rename = (name: string) => string;

const TERMS: ConditionTerms<Parameters<Filter>[0]> = {
  field: 'filter',
  selectors: 'Secret.Name, Secret.Tags or Secret.Tags.KEY',
  select([root, member, key, ...rest]) {
    if (root !== 'Secret' || rest.length > 0) return undefined;
    if (member === 'Name' && key === undefined) return ({ name }) => name;
    if (member !== 'Tags') return undefined;
    return ({ tags }) => (key === undefined ? tags : Object.hasOwn(tags, key) ? tags[key] : undefined);
  },
  pattern: matcherOf,
};

function matcherOf(source: string): (text: string) => boolean {
  const pattern = RE2JS.compile(source);
  return (text) => pattern.matcher(text).find();
}

/** How each type of mapping block selects secrets. */
export const FILTERS: Readonly<Record<string, (block: ConfigBlock) => Filter>> = {
  mapping: (block) => block.parsed('filter', (text) => parseCondition(text, TERMS)) ?? (() => true),
  mapping_passthrough: () => () => true,
  mapping_regex(block) {
    const matches = block.parsed('expression', matcherOf) ?? block.missing('expression');
    return ({ name }) => matches(name);
  },
  mapping_metadata(block) {
    const wanted = block.each('tags', (tags) => [...tags.others()]).flat();
    if (wanted.length === 0) block.missing('tags');
    return ({ tags }) => wanted.every(([key, { text }]) => Object.hasOwn(tags, key) && ['', tags[key]].includes(text));
  },
};

/** `$$`, `$group` or `${group}`. */
const REFERENCE = /\$(?:\$|(\w+)|\{(\w+)\})/g;

/** As Go's `ReplaceAllString`, except that a reference to an unknown group is an error. */
function readReplacement(block: ConfigBlock): Rename {
  const pattern = block.parsed('from', (text) => RE2JS.compile(text)) ?? block.missing('from');
  const template = block.text('to') ?? block.missing('to');
  const expand = (group: (index: number) => string | null): string =>
    template.replaceAll(REFERENCE, (reference, bare?: string, braced?: string) => {
      const name = bare ?? braced;
      if (name === undefined) return '$';
      const index = Number(pattern.namedGroups()[name] ?? name);
      if (!(index <= pattern.groupCount())) throw block.invalid('to', `${reference} is not a group of "from"`);
      return group(index) ?? '';
    });
  // Checks the references before anything is read.
  expand(() => '');
  return (name) => {
    const match = pattern.matcher(name);
    let previousEnd = -1;
    return match.replaceAll(() => {
      // Go ignores an empty match right after another match.
      const isIgnored = match.end() === previousEnd;
      previousEnd = match.end();
      return isIgnored ? '' : expand((index) => match.group(index));
    });
  };
}

/** Each transform gets the result of the one before. An exact match is final. */
export function readTransforms(mapping: ConfigBlock): Rename {
  const steps = mapping.each('transform', (block, type): ((next: Rename) => Rename) => {
    if (type === 'regexp') {
      const replace = readReplacement(block);
      return (next) => (name) => next(replace(name));
    }
    if (type !== 'exact') throw block.invalid(`transform "${type}"`, 'expected "exact" or "regexp"');
    const [from, to] = [block.required('from'), block.required('to')];
    return (next) => (name) => (name === from ? to : next(name));
  });
  return steps.reduceRight<Rename>(
    (next, step) => step(next),
    (name) => name,
  );
}
