/** A number in decimal: `1.25e3` has the digits 125 and the exponent 3. There are no zeros at the end. */
export interface Digits {
  readonly digits: string;
  readonly exponent: number;
}

const trimmed = (digits: string): string => digits.replace(/0+$/, '') || '0';

/** The fewest digits that tell a number apart from all others. */
export function shortest(size: number): Digits {
  const [mantissa = '', exponent = '0'] = size.toExponential().split('e');
  return { digits: trimmed(mantissa.replace('.', '')), exponent: Number(exponent) };
}

const MANTISSA_BITS = 52;

/** The two factors of a number: `mantissa * 2 ** power`, the mantissa with 53 bits where it is not tiny (IEEE 754). */
export function partsOf(size: number): { readonly mantissa: bigint; readonly power: number } {
  const bits = new DataView(new ArrayBuffer(8));
  bits.setFloat64(0, size);
  const all = bits.getBigUint64(0);
  const exponent = Number((all >> 52n) & 0x7ffn);
  const fraction = all & 0xfffffffffffffn;
  return {
    mantissa: exponent === 0 ? fraction : fraction | (1n << 52n),
    power: Math.max(exponent, 1) - 1023 - MANTISSA_BITS,
  };
}

/** All digits: each number of a computer has an end in decimal. */
export function digitsOf(size: number): Digits {
  if (size === 0) return { digits: '0', exponent: 0 };
  const { mantissa, power } = partsOf(size);
  const text = String(power >= 0 ? mantissa << BigInt(power) : mantissa * 5n ** BigInt(-power));
  return { digits: trimmed(text), exponent: text.length - 1 + Math.min(power, 0) };
}

/** Cut to a number of digits; a tie goes to the even one, unlike in JavaScript. */
export function rounded({ digits, exponent }: Digits, count: number): Digits {
  if (count >= digits.length) return { digits, exponent };
  const kept = count <= 0 ? '0' : digits.slice(0, count);
  const rest = count < 0 ? '' : digits.slice(Math.max(count, 0));
  const isTie = rest === '5';
  const isUp = isTie ? Number(kept.at(-1)) % 2 === 1 : rest >= '5';
  if (!isUp) return count <= 0 ? { digits: '0', exponent: 0 } : { digits: trimmed(kept), exponent };
  const text = String(BigInt(kept) + 1n);
  return { digits: trimmed(text), exponent: exponent + text.length - Math.max(count, 0) };
}
