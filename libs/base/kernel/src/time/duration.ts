const NANOSECONDS_PER_SECOND = 1_000_000_000n;
const NANOSECONDS_PER_DAY = 86_400n * NANOSECONDS_PER_SECOND;
const UNIT_NANOSECONDS: ReadonlyMap<string, bigint> = new Map([
  ['ns', 1n],
  ['us', 1000n],
  ['µs', 1000n],
  ['μs', 1000n],
  ['ms', 1_000_000n],
  ['s', NANOSECONDS_PER_SECOND],
  ['m', 60n * NANOSECONDS_PER_SECOND],
  ['h', 3600n * NANOSECONDS_PER_SECOND],
]);
/** Go counts nanoseconds in 64 bits: 292 years. */
const NANOSECONDS_MAX = 2n ** 63n - 1n;
/** The longest duration there is, in seconds. */
export const DURATION_SECONDS_MAX = Number(NANOSECONDS_MAX / NANOSECONDS_PER_SECOND);
/** No real duration is longer; parsing a text of megabytes would take seconds. */
const LENGTH_MAX = 100;
/** Further digits of a fraction are ignored. */
const FRACTION_DIGITS_MAX = 19;
const INTEGER = /^[+-]?\d+$/;

/** A text that is no duration. The message is Go's, as Vault's CLI prints it. */
export class DurationError extends Error {
  override readonly name = 'DurationError';
}

/**
 * Parses a duration as Vault does (`ParseDurationSecond` of hashicorp/go-secure-stdlib): Go's form ("1h30m", "1.5h",
 * "-5m"), whole days alone ("30d"), or whole seconds ("3600"). "" is 0.
 *
 * @returns nanoseconds
 * @throws DurationError, also for more than 292 years or 100 characters
 */
export function parseDuration(text: string): bigint {
  if (text === '') return 0n;
  if (text.length > LENGTH_MAX) throw invalid(`${text.slice(0, LENGTH_MAX)}...`);
  const nanoseconds = nanosecondsOf(text);
  if (nanoseconds > NANOSECONDS_MAX || nanoseconds < -NANOSECONDS_MAX) throw invalid(text);
  return nanoseconds;
}

/** As `parseDuration`. @returns whole seconds, without the fraction, or undefined if the text is no duration */
export function parseDurationSeconds(text: string): number | undefined {
  const nanoseconds = tryParseDuration(text);
  return nanoseconds === undefined ? undefined : Number(nanoseconds / NANOSECONDS_PER_SECOND);
}

/** Parses Go's form alone ("-1h30m", "250ms", "0"). @returns nanoseconds, or undefined for any other text */
export function parseGoDuration(text: string): bigint | undefined {
  const isGoForm = /[smh]$|^[+-]?0$/.test(text);
  return isGoForm ? tryParseDuration(text) : undefined;
}

function tryParseDuration(text: string): bigint | undefined {
  try {
    return parseDuration(text);
  } catch (error) {
    if (error instanceof DurationError) return undefined;
    throw error;
  }
}

const invalid = (text: string): DurationError => new DurationError(`time: invalid duration ${JSON.stringify(text)}`);

function nanosecondsOf(text: string): bigint {
  if (INTEGER.test(text)) return BigInt(text) * NANOSECONDS_PER_SECOND;
  if (!text.endsWith('d')) return text.startsWith('-') ? -sumOfParts(text) : sumOfParts(text);
  const days = text.slice(0, -1);
  if (!INTEGER.test(days)) throw new DurationError(`strconv.ParseInt: parsing ${JSON.stringify(days)}: invalid syntax`);
  return BigInt(days) * NANOSECONDS_PER_DAY;
}

/** Adds up the parts of Go's form, such as "1h" and "30m". The sign is ignored. */
function sumOfParts(text: string): bigint {
  let rest = text.replace(/^[+-]/, '');
  let sum = 0n;
  do {
    const [part = '', whole = '', fraction = '', unit = ''] = /^(\d*)(?:\.(\d*))?([^\d.]*)/.exec(rest) ?? [];
    if (whole === '' && fraction === '') throw invalid(text);
    if (unit === '') throw new DurationError(`time: missing unit in duration ${JSON.stringify(text)}`);
    const scale = UNIT_NANOSECONDS.get(unit);
    if (scale === undefined)
      throw new DurationError(`time: unknown unit ${JSON.stringify(unit)} in duration ${JSON.stringify(text)}`);
    const decimals = fraction.slice(0, FRACTION_DIGITS_MAX);
    sum += (BigInt(whole + decimals) * scale) / 10n ** BigInt(decimals.length);
    rest = rest.slice(part.length);
  } while (rest !== '');
  return sum;
}

/** Writes whole seconds as Go prints durations: 5400 → "1h30m0s", 0 → "0s". */
export function formatDuration(seconds: number): string {
  const sign = seconds < 0 ? '-' : '';
  const total = Math.abs(Math.trunc(seconds));
  const hours = Math.floor(total / 3600);
  const minutes = Math.floor((total % 3600) / 60);
  const head = hours > 0 ? `${String(hours)}h${String(minutes)}m` : minutes > 0 ? `${String(minutes)}m` : '';
  return `${sign}${head}${String(total % 60)}s`;
}
