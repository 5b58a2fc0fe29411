import { runesOf } from '../bytes-text.ts';
import { Complex, GoStruct, NamedText, SizedInt, TypedNil, isList, isMap, sortedEntries, typeOf } from '../value.ts';
import type { GoList, GoMap, Value } from '../value.ts';
import { floatText } from './float.ts';
import type { FloatVerb } from './float.ts';
import { NO_FLAGS, padded } from './flags.ts';
import type { Flags } from './flags.ts';
import { integerText } from './integer.ts';
import { fitsBackquotes, quoted } from './quote.ts';

/**
 * Values side by side, as Go's `fmt.Sprint` writes them: with a blank between two that are no texts.
 *
 * @see https://pkg.go.dev/fmt#Sprint
 */
export function printed(values: readonly Value[]): string {
  return values
    .map((value, at) => {
      const isApart = at > 0 && typeOf(value) !== 'string' && !isText(value) && !isText(values[at - 1]);
      return (isApart ? ' ' : '') + shown(value, 'v', NO_FLAGS);
    })
    .join('');
}

const isText = (value: Value): boolean => typeof value === 'string' || value instanceof NamedText;

/** One value by a verb of `printf`. What does not fit is told in the text, as in Go: `%!d(string=a)`. */
export function shown(value: Value, verb: string, flags: Flags): string {
  if (value === undefined || value === null) return verb === 'v' ? padded('<nil>', flags) : `%!${verb}(<nil>)`;
  if (typeof value === 'string') return textShown(value, value, verb, flags);
  if (value instanceof NamedText) return textShown(value.text, value, verb, flags);
  if (typeof value === 'boolean')
    return verb === 't' || verb === 'v' ? padded(String(value), flags) : unfit(value, verb, flags);
  if (typeof value === 'bigint') return integerText(value, verb, flags) ?? unfit(value, verb, flags);
  if (typeof value === 'number') return floatShown(value, verb, flags) ?? unfit(value, verb, flags);
  if (value instanceof Complex) return complexShown(value, verb, flags) ?? unfit(value, verb, flags);
  return isList(value) || isMap(value) ? membersShown(value, verb, flags) : typedShown(value, verb, flags);
}

function typedShown(value: Exclude<Extract<Value, { type: string }>, NamedText>, verb: string, flags: Flags): string {
  if (value instanceof SizedInt) return integerText(value.value, verb, flags) ?? unfit(value, verb, flags);
  const own = 'methods' in value && !flags.asSource && 'vsqxX'.includes(verb) ? value.methods.get('String') : undefined;
  if (own) return textShown(String(own.run()), value, verb, flags);
  if (value instanceof GoStruct) return membersShown(value, verb, flags);
  // Go prints the address of a function, and we have none.
  return verb === 'v' ? padded(value instanceof TypedNil ? '<nil>' : value.type, flags) : unfit(value, verb, flags);
}

function complexShown({ real, imaginary }: Complex, verb: string, flags: Flags): string | undefined {
  const parts = [floatShown(real, verb, flags), floatShown(imaginary, verb, { ...flags, plus: true })];
  return parts.includes(undefined) ? undefined : `(${parts.join('')}i)`;
}

function membersShown(value: GoList | GoMap | GoStruct, verb: string, flags: Flags): string {
  const { asSource, withNames } = flags;
  const item = (member: Value): string =>
    (member ?? null) === null ? (asSource ? 'interface {}(nil)' : '<nil>') : shown(member, verb, flags);
  const [open, close, gap] = asSource ? [`${typeOf(value)}{`, '}', ', '] : ['[', ']', ' '];
  if (isList(value)) return open + value.map(item).join(gap) + close;
  if (isMap(value)) {
    const members = sortedEntries(value).map(([key, member]) => `${item(key)}:${item(member)}`);
    return `${asSource ? '' : 'map'}${open}${members.join(gap)}${close}`;
  }
  const fields = [...value.fields].map(([name, member]) => `${withNames || asSource ? `${name}:` : ''}${item(member)}`);
  return `${asSource ? value.type : ''}{${fields.join(gap)}}`;
}

const unfit = (value: Value, verb: string, flags: Flags): string =>
  `%!${verb}(${typeOf(value)}=${shown(value, 'v', flags)})`;

/** The first characters, as many as the precision says. */
export const cut = (text: string, { precision }: Flags): string =>
  precision === undefined ? text : runesOf(text).slice(0, precision).join('');

function textShown(text: string, value: Value, verb: string, flags: Flags): string {
  const { sharp, plus, asSource } = flags;
  if (verb === 'x' || verb === 'X') return hexOfText(text, verb, flags);
  const short = cut(text, flags);
  if (verb === 'q' || asSource)
    return padded(sharp && fitsBackquotes(short) ? `\`${short}\`` : quoted(short, '"', plus), flags);
  return verb === 's' || verb === 'v' ? padded(short, flags) : unfit(value, verb, flags);
}

function hexOfText(text: string, verb: 'x' | 'X', flags: Flags): string {
  const { precision = text.length, sharp, space } = flags;
  const bytes = Buffer.from(text.slice(0, precision), 'latin1').toString('hex').match(/../g) ?? [];
  const mark = sharp && bytes.length > 0 ? '0x' : '';
  const hex = space ? bytes.map((byte) => mark + byte).join(' ') : mark + bytes.join('');
  return padded(verb === 'x' ? hex : hex.toUpperCase(), flags);
}

const USUAL_PRECISION: Readonly<Record<string, number>> = {
  e: 6,
  E: 6,
  f: 6,
  F: 6,
  b: -1,
  g: -1,
  G: -1,
  v: -1,
  x: -1,
  X: -1,
};

function floatShown(value: number, verb: string, flags: Flags): string | undefined {
  const usual = USUAL_PRECISION[verb];
  if (usual === undefined) return undefined;
  const letter = verb === 'v' ? 'g' : verb === 'F' ? 'f' : (verb as FloatVerb);
  const plain = floatText(value, letter, flags.precision ?? usual).replace(/^\+/, '');
  const text =
    flags.sharp && verb !== 'b' && Number.isFinite(value) ? withZeros(plain, letter, flags.precision ?? 6) : plain;
  const isNegative = text.startsWith('-');
  const digits = isNegative ? text.slice(1) : text;
  const sign = isNegative ? '-' : flags.plus ? '+' : flags.space ? ' ' : '';
  if (!Number.isFinite(value))
    return padded((value > 0 && !flags.plus && !flags.space ? '+' : sign) + digits, { ...flags, zero: false });
  const isFilled = flags.zero && !flags.minus && flags.width !== undefined;
  return isFilled ? sign + digits.padStart(flags.width - sign.length, '0') : padded(sign + digits, flags);
}

/** `%#g` keeps the point, and the zeros at the end. */
function withZeros(text: string, letter: FloatVerb, precision: number): string {
  const isHex = letter === 'x' || letter === 'X';
  const [, digits = '', exponent = ''] = (isHex ? /^([^pP]*)(.*)$/ : /^([^eE]*)(.*)$/).exec(text) ?? [];
  const pointed = digits.includes('.') ? digits : `${digits}.`;
  if (letter !== 'g' && letter !== 'G' && letter !== 'x') return pointed + exponent;
  const counted = pointed.replace(/[-.]/g, '').replace(/^0+/, '').length;
  const isZero = /^-?0\.$/.test(pointed);
  return pointed + '0'.repeat(Math.max(0, precision - (isZero ? 1 : counted))) + exponent;
}
