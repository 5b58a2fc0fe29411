import { partsOf } from './digits.ts';

const signed = (power: number): string => `${power < 0 ? '-' : '+'}${String(Math.abs(power))}`;

/** `%b`: the mantissa, and the power of two. */
export function binaryText(size: number): string {
  const { mantissa, power } = partsOf(size);
  return `${String(mantissa)}p${signed(power)}`;
}

const FRACTION_DIGITS = 13;

/** `%x`: `0x1.8p+03` is 12. */
export function hexText(size: number, precision: number): string {
  const { mantissa, power } = partsOf(size);
  // A mantissa of 53 bits is one digit before the point and 13 behind it.
  const shift = size === 0 ? 0 : 53 - mantissa.toString(2).length;
  const [fraction, exponent] = roundedHex(mantissa << BigInt(shift), precision);
  const digits = precision < 0 ? fraction.replace(/0+$/, '') : fraction.padEnd(precision, '0');
  const two = size === 0 ? 0 : power - shift + 52 + exponent;
  const shown = `${two < 0 ? '-' : '+'}${String(Math.abs(two)).padStart(2, '0')}`;
  return `0x${size === 0 ? '0' : '1'}${digits === '' ? '' : `.${digits}`}p${shown}`;
}

/** The digits behind the point, and 1 where rounding made the number one power larger. */
function roundedHex(mantissa: bigint, precision: number): readonly [string, number] {
  const all = (value: bigint): string => (value & 0xfffffffffffffn).toString(16).padStart(FRACTION_DIGITS, '0');
  if (precision < 0 || precision >= FRACTION_DIGITS) return [all(mantissa), 0];
  const cut = BigInt(4 * (FRACTION_DIGITS - precision));
  const [kept, rest, half] = [mantissa >> cut, mantissa & ((1n << cut) - 1n), 1n << (cut - 1n)];
  const isUp = rest > half || (rest === half && kept % 2n === 1n);
  const value = (kept + (isUp ? 1n : 0n)) << cut;
  return value >> 53n === 1n ? ['0'.repeat(precision), 1] : [all(value).slice(0, precision), 0];
}
