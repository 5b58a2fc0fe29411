import { toBytesText } from '../bytes-text.ts';
import { padded } from './flags.ts';
import type { Flags } from './flags.ts';
import { isPrintable, quoted } from './quote.ts';

const BASES: Readonly<Record<string, readonly [base: number, mark: string]>> = {
  d: [10, ''],
  v: [10, ''],
  b: [2, '0b'],
  o: [8, '0'],
  O: [8, '0'],
  x: [16, '0x'],
  X: [16, '0X'],
};

/** A whole number by a verb of `printf`; undefined for a verb of other values. */
export function integerText(value: bigint, verb: string, flags: Flags): string | undefined {
  if (verb === 'c' || verb === 'q') {
    const character = characterOf(value);
    return padded(verb === 'c' ? character : quoted(character, "'", flags.plus), flags);
  }
  if (verb === 'U') return padded(unicodeText(value, flags), { ...flags, zero: false });
  const [base, mark] = BASES[verb] ?? [];
  if (base === undefined || mark === undefined) return undefined;
  const { precision, width = 0, zero, minus, sharp } = flags;
  if (precision === 0 && value === 0n) return ' '.repeat(width);
  const size = (value < 0n ? -value : value).toString(base);
  const sign = value < 0n ? '-' : flags.plus ? '+' : flags.space ? ' ' : '';
  // Zeros fill up to the width where no precision says how many there are.
  const isFilled = precision === undefined && zero && !minus;
  const digits = size.padStart(isFilled ? width - sign.length : (precision ?? 0), '0');
  const isMarked = sharp && !(base === 8 && digits.startsWith('0'));
  const text = `${sign}${verb === 'O' ? '0o' : ''}${isMarked ? mark : ''}${verb === 'X' ? digits.toUpperCase() : digits}`;
  return padded(text, { ...flags, zero: false });
}

const characterOf = (value: bigint): string =>
  toBytesText(
    value < 0n || value > 0x10ffffn || (value >= 0xd800n && value < 0xe000n)
      ? '\ufffd'
      : String.fromCodePoint(Number(value)),
  );

function unicodeText(value: bigint, { precision = 0, sharp }: Flags): string {
  const code = `U+${BigInt.asUintN(64, value).toString(16).toUpperCase().padStart(Math.max(precision, 4), '0')}`;
  const character = characterOf(value);
  const isShown =
    sharp && value >= 0n && value <= 0x10ffffn && isPrintable(Buffer.from(character, 'latin1').toString('utf8'));
  return isShown ? `${code} '${character}'` : code;
}
