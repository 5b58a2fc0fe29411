import { runesOf } from '../bytes-text.ts';
import { typeOf } from '../value.ts';
import type { Value } from '../value.ts';
import { DirectiveReader } from './directive.ts';
import { NO_FLAGS, padded } from './flags.ts';
import type { Flags } from './flags.ts';
import { cut, shown } from './print.ts';

/** The longest character in UTF-8. */
const RUNE_BYTES_MAX = 4;

/**
 * Go's `fmt.Sprintf`. Mistakes are told within the text, as in Go: `%!d(string=a)`, `%!s(MISSING)`.
 *
 * @param format in bytes, as the result
 * @param spend is told how many characters a width adds, before they are made
 * @param show prints one value
 * @see https://pkg.go.dev/fmt
 */
export function formatted(
  format: string,
  values: readonly Value[],
  spend: (characters: number) => void,
  show = shown,
): string {
  const reader = new DirectiveReader(format, values);
  let text = '';
  for (let open = format.indexOf('%'); open !== -1; open = format.indexOf('%', reader.at)) {
    text += format.slice(reader.at, open);
    reader.at = open + 1;
    const { flags, mistakes } = reader.read();
    spend((flags.width ?? 0) + (flags.precision ?? 0));
    const [verb = ''] = runesOf(format.slice(reader.at, reader.at + RUNE_BYTES_MAX));
    reader.at += verb.length;
    text += mistakes + (verb === '' ? '%!(NOVERB)' : valueBy(verb, flags, values, reader, show));
  }
  text += format.slice(reader.at);
  const extra = reader.isReordered ? [] : values.slice(reader.next);
  if (extra.length === 0) return text;
  const list = extra.map((value) =>
    value === undefined || value === null ? '<nil>' : `${typeOf(value)}=${shown(value, 'v', NO_FLAGS)}`,
  );
  return `${text}%!(EXTRA ${list.join(', ')})`;
}

function valueBy(
  verb: string,
  flags: Flags,
  values: readonly Value[],
  reader: DirectiveReader,
  show: typeof shown,
): string {
  if (verb === '%') return '%';
  if (!reader.isGood) return `%!${verb}(BADINDEX)`;
  if (reader.next >= values.length) return `%!${verb}(MISSING)`;
  const value = values[reader.next++];
  // `<nil>` is never cut.
  if (verb === 'T') return padded(value === undefined || value === null ? '<nil>' : cut(typeOf(value), flags), flags);
  if (verb !== 'v') return show(value, verb, flags);
  // `%+v` and `%#v` ask for names and for types, not for signs.
  const { plus: withNames, sharp: asSource } = flags;
  return show(value, 'v', { ...flags, plus: false, sharp: false, withNames, asSource });
}
