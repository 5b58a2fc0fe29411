import { TemplateError } from './template-error.ts';

const CLASSES: Readonly<Record<string, string>> = {
  alnum: '0-9A-Za-z',
  alpha: 'A-Za-z',
  ascii: '\\x00-\\x7f',
  blank: '\\t ',
  cntrl: '\\x00-\\x1f\\x7f',
  digit: '0-9',
  graph: '!-~',
  lower: 'a-z',
  print: ' -~',
  punct: '!-\\/:-@\\[-`\\{-~',
  space: '\\t\\n\\v\\f\\r ',
  upper: 'A-Z',
  word: '0-9A-Za-z_',
  xdigit: '0-9A-Fa-f',
};

/** What may follow a backslash in both languages, with one meaning. */
const SHARED = /^[dDwWbBfnrtv\\^$.*+?()[\]{}|/]$/;
const BLANKS = '\\t\\n\\f\\r ';

/** One thing of an expression, in the order in which it is looked for. */
const PART =
  /\\Q(?<quoted>[^]*?)(?:\\E|$)|\\x\{(?<code>[\da-fA-F]+)\}|\\x(?<byte>[\da-fA-F]{2})|\\(?<property>[pP])(?:\{(?<name>\^?\w+)\}|(?<letter>\w))|\\(?<escaped>[^])|\[:(?<negated>\^?)(?<named>\w+):\]|\(\?P?<(?<group>\w+)>|\(\?(?<flags>[imsU]+)\)|(?<quantifier>\{\d+(?:,\d*)?\})|(?<any>[^])/gu;

/**
 * An expression of Go's `regexp` package (https://github.com/google/re2/wiki/Syntax), as JavaScript has it.
 *
 * @throws TemplateError for what is none
 */
export function goPattern(text: string, flags = ''): RegExp {
  try {
    return new RegExp(translated(text), `${flags}u`);
  } catch (error) {
    // The message begins with the pattern, which may be made of a secret.
    if (error instanceof SyntaxError)
      throw new TemplateError(`error parsing regexp: ${error.message.replace(/^[^]*: /, '')}`);
    throw error;
  }
}

function translated(text: string): string {
  let isClass = false;
  /** Groups that flags opened, closed with the group that they stand in. */
  const opened = [0];
  let source = '';
  for (const { 0: part, groups = {}, index } of text.matchAll(PART)) {
    const { flags, any } = groups;
    if (flags !== undefined && !isClass) {
      opened.push((opened.pop() ?? 0) + 1);
      source += `(?${flags.replace('U', '') === '' ? '' : flags.replace('U', '')}:`;
      continue;
    }
    if (any === undefined) {
      if (groups.group !== undefined) opened.push(0);
      source += escapeOf(part, groups, isClass);
      continue;
    }
    if (isClass) {
      // The first sign of a class may be its end.
      isClass = any !== ']' || /\[\^?$/.test(text.slice(0, index));
      source += any === '[' || (any === ']' && isClass) ? `\\${any}` : any;
      continue;
    }
    if (any === '[') isClass = true;
    if (any === '(') {
      if (/^\(\?[=!<]/.test(text.slice(index)))
        throw new TemplateError('error parsing regexp: invalid or unsupported Perl syntax');
      opened.push(0);
    }
    if (any === ')') source += ')'.repeat(opened.pop() ?? 0);
    source += any === '.' ? anyCharacter(source) : /[\]{}]/.test(any) ? `\\${any}` : any;
  }
  return source + ')'.repeat(opened[0] ?? 0);
}

/** A dot stands for all but a line feed; in JavaScript for all but four line ends. */
const anyCharacter = (before: string): string => (/\(\?[im]*s[im]*:/.test(before) ? '[^]' : '[^\\n]');

function escapeOf(part: string, groups: Readonly<Record<string, string | undefined>>, isClass: boolean): string {
  const { quoted, code, byte, property, name, letter, escaped, negated, named, group } = groups;
  if (quoted !== undefined) return quoted.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&');
  if (code ?? byte) return `\\u{${code ?? byte ?? ''}}`;
  if (property !== undefined) return unicodeClass(property, name ?? letter ?? '');
  if (group !== undefined) return `(?<${group}>`;
  if (named !== undefined) {
    const members = CLASSES[named];
    if (members === undefined || !isClass || negated !== '')
      throw new TemplateError(`error parsing regexp: invalid character class: ${part}`);
    return members;
  }
  if (escaped === undefined) return part;
  if (escaped === 's' || escaped === 'S')
    return isClass && escaped === 's' ? BLANKS : `[${escaped === 'S' ? '^' : ''}${BLANKS}]`;
  if (escaped === 'A') return '(?<![^])';
  if (escaped === 'z') return '(?![^])';
  if (escaped === 'a') return '\\x07';
  if (SHARED.test(escaped)) return part;
  if (/[0-9A-Za-z]/.test(escaped)) throw new TemplateError(`error parsing regexp: invalid escape sequence: ${part}`);
  return escaped === '-' ? '\\-'.slice(isClass ? 0 : 1) : escaped;
}

/** Scripts have a name of their own in JavaScript. */
function unicodeClass(property: string, name: string): string {
  const isNegated = name.startsWith('^') !== (property === 'P');
  const plain = name.replace('^', '');
  return `\\${isNegated ? 'P' : 'p'}{${plain.length > 2 ? 'Script=' : ''}${plain}}`;
}
