import { LOG_LEVELS, Secret, messageOf, visibleText } from '@coffer/kernel';
import type { Clock, Log, LogFields, LogLevel } from '@coffer/kernel';
import type { LogLevels } from './log-levels.ts';
import type { LogMonitors } from './log-monitors.ts';

/** How lines look: for people, or one JSON object each. */
export type LogFormat = 'standard' | 'json';

/** Where lines go; ends with the line end already. */
export type LineSink = (line: string) => void;

const WEIGHT = new Map<LogLevel, number>(LOG_LEVELS.map((level, index) => [level, index]));

export interface LineLogContext {
  readonly levels: LogLevels;
  readonly clock: Clock;
  readonly format: LogFormat;
  readonly sink: LineSink;
  /** Others who read along, at levels of their own. */
  readonly monitors?: Pick<LogMonitors, 'wants' | 'tell'>;
}

/** Writes structured lines. The nameless logger is the root of all names. */
export class LineLog implements Log {
  readonly #name: string;
  readonly #context: LineLogContext;

  constructor(name: string, context: LineLogContext) {
    this.#name = name;
    this.#context = context;
    if (name !== '') context.levels.know(name);
  }

  trace(message: string, fields?: LogFields): void {
    this.#write('trace', message, fields);
  }

  debug(message: string, fields?: LogFields): void {
    this.#write('debug', message, fields);
  }

  info(message: string, fields?: LogFields): void {
    this.#write('info', message, fields);
  }

  warn(message: string, fields?: LogFields): void {
    this.#write('warn', message, fields);
  }

  error(message: string, fields?: LogFields): void {
    this.#write('error', message, fields);
  }

  named(name: string): Log {
    return new LineLog(this.#name === '' ? name : `${this.#name}.${name}`, this.#context);
  }

  #write(level: LogLevel, message: string, fields: LogFields = {}): void {
    const { levels, clock, format, sink, monitors } = this.#context;
    const weight = WEIGHT.get(level) ?? 0;
    const isWritten = weight >= (WEIGHT.get(levels.of(this.#name)) ?? 0);
    const isWatched = monitors?.wants(weight) === true;
    if (!isWritten && !isWatched) return;
    const time = new Date(clock.nowMs()).toISOString();
    // Without source maps, a stack names only minified files.
    const error = level === 'error' && process.sourceMapsEnabled && (fields.error ?? fields.cause);
    const shown = plain(error instanceof Error ? { ...fields, stack: framesOf(error) } : fields);
    const lineIn = (form: LogFormat): string =>
      form === 'json'
        ? jsonLine(time, level, this.#name, message, shown)
        : textLine(time, level, this.#name, message, shown);
    if (isWritten) sink(lineIn(format));
    if (isWatched) monitors.tell(weight, lineIn);
  }
}

type Shown = Readonly<Record<string, unknown>>;

function jsonLine(time: string, level: LogLevel, name: string, message: string, fields: Shown): string {
  const line = {
    '@level': level,
    '@message': message,
    ...(name === '' ? {} : { '@module': name }),
    '@timestamp': time,
    ...fields,
  };
  return `${visibleText(JSON.stringify(line))}\n`;
}

function textLine(time: string, level: LogLevel, name: string, message: string, fields: Shown): string {
  const pairs = Object.entries(fields).map(
    ([key, value]) => ` ${key}=${typeof value === 'string' ? quoted(value) : visibleText(JSON.stringify(value))}`,
  );
  const head = `${time} [${level.toUpperCase()}]${level.length === 4 ? ' ' : ''} ${name === '' ? '' : `${name}: `}`;
  return `${head}${message}${pairs.length > 0 ? `:${pairs.join('')}` : ''}\n`;
}

/** Clients choose parts of some texts, and must not fill the log by one line. In characters. */
const TEXT_LENGTH_MAX = 4096;

const bounded = (text: string): string =>
  text.length > TEXT_LENGTH_MAX ? `${text.slice(0, TEXT_LENGTH_MAX)}… (${String(text.length)} characters)` : text;

/** Control characters must not break lines or terminals. */
const quoted = (text: string): string =>
  /^[\x21-\x7e]+$/.test(text) && !text.includes('"') ? text : visibleText(JSON.stringify(text));

/** Errors by their messages and causes, secrets not at all, everything else as JSON would have it. */
function plain(fields: LogFields): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(fields).flatMap(([key, value]) => (value === undefined ? [] : [[key, shown(value)]])),
  );
}

function shown(value: unknown): unknown {
  if (typeof value === 'string') return bounded(value);
  if (value instanceof Error) return bounded(errorText(value));
  if (value instanceof Secret) return String(value);
  if (typeof value === 'bigint') return String(value);
  if (typeof value !== 'object' || value === null) return value;
  const text = JSON.stringify(value, (_, inner: unknown) => (typeof inner === 'string' ? bounded(inner) : inner));
  return JSON.parse(text) as unknown;
}

/** Errors of the language and failed assertions: there the class says that it is a bug. */
const BUG = /^(?:Type|Range|Reference|Syntax)Error$|^Assertion/;
/** Codes of the operating system and of libraries, as opposed to our own lower-case ones. */
const SYSTEM_CODE = /^[A-Z][A-Z\d_]+$/;

/** The messages of an error and its causes, each once. */
function errorText(error: Error, before = ''): string {
  // What cannot be parsed is quoted by the engine of JavaScript, and may be a secret.
  const message = error instanceof SyntaxError ? error.message.replace(/"[^]*"/, '"…"') : messageOf(error);
  const own = BUG.test(error.name) ? `${error.name}: ${message}` : message;
  let text = before;
  if (!text.includes(message)) text += text === '' ? own : `: ${own}`;
  const code = 'code' in error && typeof error.code === 'string' ? error.code : '';
  if (SYSTEM_CODE.test(code) && !text.includes(code)) text += ` (${code})`;
  return error.cause instanceof Error ? errorText(error.cause, text) : text;
}

/** Where the first cause was thrown. Its message is left out, since it may quote a secret. */
function framesOf({ cause, message, stack = '' }: Error): string | undefined {
  if (cause instanceof Error) return framesOf(cause);
  return stack
    .replace(message, '')
    .match(/(?<=^ {4})at .*/gm)
    ?.join(' ');
}
