const SECOND = 1_000_000_000n;

/** As Go writes a duration: "1h0m0s", "1.5s", "500ms", "0s". */
export function durationString(nanoseconds: bigint): string {
  if (nanoseconds === 0n) return '0s';
  const sign = nanoseconds < 0n ? '-' : '';
  const total = nanoseconds < 0n ? -nanoseconds : nanoseconds;
  if (total < SECOND) {
    const [unit, scale] = total < 1000n ? ['ns', 1n] : total < 1_000_000n ? ['µs', 1000n] : ['ms', 1_000_000n];
    return `${sign}${decimal(total, scale as bigint)}${unit as string}`;
  }
  const minutes = total / (60n * SECOND);
  const seconds = decimal(total % (60n * SECOND), SECOND);
  if (minutes === 0n) return `${sign}${seconds}s`;
  const hours = minutes / 60n;
  return hours === 0n
    ? `${sign}${String(minutes)}m${seconds}s`
    : `${sign}${String(hours)}h${String(minutes % 60n)}m${seconds}s`;
}

function decimal(value: bigint, scale: bigint): string {
  const digits = String(scale).length - 1;
  const fraction = String(value % scale)
    .padStart(digits, '0')
    .replace(/0+$/, '');
  return `${String(value / scale)}${digits === 0 || fraction === '' ? '' : `.${fraction}`}`;
}

/** Whole seconds; less than one is none. */
export const wholeSeconds = (nanoseconds: bigint): number => (nanoseconds < SECOND ? 0 : Number(nanoseconds / SECOND));
