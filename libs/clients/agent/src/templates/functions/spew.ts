import {
  GoStruct,
  NamedText,
  TypedMap,
  formatted,
  isList,
  isMap,
  printed,
  quoted,
  shown,
  sortedEntries,
  typeOf,
} from '@coffer/go-template';
import type { TemplateFunction, Value } from '@coffer/go-template';
import type { Functions } from './define.ts';

const lengthOf = (length: number): string => (length === 0 ? '' : `(len=${String(length)}) `);

/** A value with its type and length. There are no addresses here, and a list has room for its items alone. */
function dumped(value: Value, indent: string): string {
  if (value === undefined || value === null) return '(interface {}) <nil>';
  const type = `(${typeOf(value)}) `;
  const inner = (member: Value): string => dumped(member, `${indent} `);
  const block = (lines: readonly string[]): string =>
    `{${lines.map((line) => `\n${indent} ${line}`).join(',')}\n${indent}}`;
  if (typeof value === 'string') return type + lengthOf(value.length) + quoted(value);
  if (value instanceof NamedText) return type + lengthOf(value.text.length) + value.text;
  if (isList(value))
    return type + lengthOf(value.length).replace(')', ` cap=${String(value.length)})`) + block(value.map(inner));
  if (isMap(value))
    return type + lengthOf(value.size) + block(sortedEntries(value).map((pair) => pair.map(inner).join(': ')));
  if (!(value instanceof GoStruct) || value.methods.has('String')) return type + printed([value]);
  const fields = block([...value.fields].map(([name, member]) => `${name}: ${inner(member)}`));
  return value.type.startsWith('*') ? `(${value.type})(${fields})` : type + fields;
}

/** A value by a verb of spew's `Sprintf`: `%#v` has types in parentheses, and `<*>` stands before a pointer. */
const spewed: typeof shown = (value, verb, flags) => {
  if (verb !== 'v') return shown(value, verb, flags);
  const plain = { ...flags, asSource: false, width: undefined };
  const inner = (member: Value): string => spewed(member, verb, flags);
  const bare = (member: Value): string => spewed(member, verb, plain);
  const type = flags.asSource ? `(${(value ?? null) === null ? 'interface {}' : typeOf(value)})` : '';
  if (isList(value)) return `${type}[${value.map(typeOf(value) === '[]interface {}' ? inner : bare).join(' ')}]`;
  if (isMap(value)) {
    const show = value instanceof TypedMap ? bare : inner;
    return `${type}map[${sortedEntries(value)
      .map(([key, member]) => `${bare(key)}:${show(member)}`)
      .join(' ')}]`;
  }
  if (!(value instanceof GoStruct) || value.methods.has('String')) return type + shown(value, verb, plain);
  const fields = [...value.fields].map(
    ([name, member]) => (flags.withNames || flags.asSource ? `${name}:` : '') + inner(member),
  );
  return `${type || (value.type.startsWith('*') ? '<*>' : '')}{${fields.join(' ')}}`;
};

const sdump: TemplateFunction = {
  parameters: [],
  rest: 'any',
  seesTypes: true,
  run: (...given) => given.map((value) => `${dumped(value, '')}\n`).join(''),
};

const sprintf: TemplateFunction = {
  parameters: ['string'],
  rest: 'any',
  seesTypes: true,
  // A width is at most a million, and the template is the operator's own.
  run: (format, ...values) => formatted(String(format), values, () => undefined, spewed),
};

/** @param print writes bytes to the standard output of the agent, where `spew_dump` and `spew_printf` go */
export function spewFunctions(print: (bytes: Buffer) => void): Functions {
  const printing = (declared: TemplateFunction): TemplateFunction => ({
    ...declared,
    run: (...given) => {
      print(Buffer.from(String(declared.run(...given)), 'latin1'));
      return '';
    },
  });
  return { spew_dump: printing(sdump), spew_printf: printing(sprintf), spew_sdump: sdump, spew_sprintf: sprintf };
}
