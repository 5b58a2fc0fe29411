import { chainFieldOf, isAuthentic } from '@coffer/core-audit/log-format';
import type { ChainField, ChainKey } from '@coffer/core-audit/log-format';
import { parsed } from '../search/log-entry.ts';

/** Lines of one file. Times are in milliseconds since 1970, and undefined where the lines have none. */
export interface LineRange {
  readonly file: string;
  /** Counts from 1. */
  readonly line: number;
  lastLine: number;
  fromMs: number | undefined;
  toMs: number | undefined;
}

/** Authentic entries of one chain that follow each other in one file. */
export interface Segment extends LineRange {
  readonly first: ChainField;
  last: ChainField;
}

/** Consecutive lines that are not authentic, with the times of the authentic ones around them. */
export interface BadLines extends LineRange {
  /** `unchained`: an entry without the field. `foreign`: of another key. `unreadable`: the rest of the file. */
  readonly type: 'altered' | 'unchained' | 'foreign' | 'replaced-key' | 'damaged' | 'unreadable';
  readonly followsChain: boolean;
  /** What an altered line claims to be. */
  readonly field?: ChainField | undefined;
  /** The error code of a failed read. */
  readonly code?: string;
}

/** The findings in some files. Its size depends on the damage, not on the number of entries. */
export interface Evidence {
  readonly segments: Segment[];
  readonly badLines: BadLines[];
  /** Authentic entries behind a header, such as syslog's. */
  headers: number;
  /** Some findings were dropped. */
  isTruncated: boolean;
}

/** For each of the two lists. */
export const FINDINGS_MAX = 20_000;

export const noEvidence = (): Evidence => ({ segments: [], badLines: [], headers: 0, isTruncated: false });

const [JSON_TIME, JSONX_TIME] = ['"time":"', '<json:string name="time">'];
const [JSON_END, JSONX_END] = Buffer.from('}>');
const HEADER = /^([^{]*? )(@?[\w.-]+: ?)?(?=\{|<json:)/;
const HEADER_BYTES_MAX = 512;

/** JSON entries begin with their time. JSONx entries, and Vault's, have it near the end. */
export function timeOfLine(line: Buffer): number | undefined {
  const brace = line.indexOf('{');
  const isFirst = line.toString('latin1', brace + 1, brace + 1 + JSON_TIME.length) === JSON_TIME;
  const marker = line.at(-1) === JSONX_END ? JSONX_TIME : JSON_TIME;
  const at = isFirst ? brace + 1 : line.lastIndexOf(marker);
  const text = at === -1 ? '' : line.toString('latin1', at + marker.length, at + marker.length + 40);
  const timeMs = Date.parse(/^\d{4}-[\d:.TZ+-]+/.exec(text)?.[0] ?? '');
  return Number.isNaN(timeMs) ? undefined : timeMs;
}

const isEntry = (line: Buffer): boolean =>
  line.at(-1) === JSON_END ? line.includes('{"') : line.at(-1) === JSONX_END && line.includes('<json:');

/** A forger could hide the time from `timeOfLine`, so the one that a JSON parser finds counts too. */
function isDatedInTime({ validUntilMs }: ChainKey, line: Buffer, timeMs: number | undefined): boolean {
  if (validUntilMs === Infinity) return true;
  const entry = line.at(-1) === JSON_END ? parsed(line.toString('utf8', line.indexOf('{'))) : undefined;
  if (!entry) return timeMs !== undefined && timeMs <= validUntilMs;
  // A device can exclude the time.
  return entry.time === undefined || Math.max(Date.parse(entry.time), timeMs ?? 0) <= validUntilMs;
}

function widen(range: LineRange, timeMs: number | undefined): void {
  if (timeMs === undefined) return;
  range.fromMs = Math.min(range.fromMs ?? Infinity, timeMs);
  range.toMs = Math.max(range.toMs ?? -Infinity, timeMs);
}

export interface CheckedFile {
  readonly file: string;
  /** The number of the first line that is checked. */
  readonly line: number;
  /** Whether a log collector may have put text before each entry. */
  readonly allowsHeaders: boolean;
}

/** Checks the lines of one file, in order. */
export class LineChecker {
  readonly #keys: readonly ChainKey[];
  readonly #source: CheckedFile;
  readonly #evidence: Evidence;
  /** By chain: nodes may share a file. */
  readonly #open = new Map<string, Segment>();
  #line: number;
  #bad: BadLines | undefined;
  #latest: Segment | undefined;

  constructor(keys: readonly ChainKey[], source: CheckedFile, evidence: Evidence) {
    this.#keys = keys;
    this.#source = source;
    this.#evidence = evidence;
    this.#line = source.line - 1;
  }

  /** @param timeMs `timeOfLine` */
  check(bytes: Buffer, timeMs: number | undefined): void {
    this.#line++;
    const field = chainFieldOf(bytes);
    const key = this.#keys.findLast(({ id }) => field?.id.startsWith(id));
    if (!field) this.#reject(isEntry(bytes) ? 'unchained' : 'damaged', timeMs);
    else if (!key) this.#reject('foreign', timeMs);
    else if (!isDatedInTime(key, bytes, timeMs)) this.#reject('replaced-key', timeMs);
    else if (isAuthentic(key, bytes, field) || this.#hasHeader(key, bytes, field)) this.#accept(field, timeMs);
    else this.#reject('altered', timeMs, field);
  }

  /** The rest of the file cannot be read. */
  fail(code: string): void {
    this.#line++;
    this.#add(this.#evidence.badLines, { ...this.#here(undefined), type: 'unreadable', followsChain: false, code });
  }

  /** A syslog tag looks like a device's prefix, so the line is tried with and without it. */
  #hasHeader(key: ChainKey, bytes: Buffer, field: ChainField): boolean {
    const match = this.#source.allowsHeaders && HEADER.exec(bytes.toString('latin1', 0, HEADER_BYTES_MAX));
    if (!match || !match.slice(0, 2).some(({ length }) => isAuthentic(key, bytes, field, length))) return false;
    this.#evidence.headers++;
    return true;
  }

  #accept(field: ChainField, timeMs: number | undefined): void {
    if (this.#bad) widen(this.#bad, timeMs);
    this.#bad = undefined;
    let segment = this.#open.get(field.id);
    if (segment?.last.seq === field.seq - 1 && segment.last.hmac === field.prev) {
      segment.last = field;
      segment.lastLine = this.#line;
      segment.toMs = timeMs ?? segment.toMs;
    } else {
      segment = { ...this.#here(timeMs), first: field, last: field };
      this.#open.set(field.id, segment);
      this.#add(this.#evidence.segments, segment);
    }
    this.#latest = segment;
  }

  #reject(type: BadLines['type'], timeMs: number | undefined, field?: ChainField): void {
    if (this.#bad?.type !== type || field) {
      this.#bad = { ...this.#here(this.#latest?.toMs), type, field, followsChain: this.#latest !== undefined };
      this.#add(this.#evidence.badLines, this.#bad);
    }
    this.#bad.lastLine = this.#line;
    widen(this.#bad, timeMs);
  }

  #here(timeMs: number | undefined): LineRange {
    return { file: this.#source.file, line: this.#line, lastLine: this.#line, fromMs: timeMs, toMs: timeMs };
  }

  #add<T>(list: T[], finding: T): void {
    if (list.length < FINDINGS_MAX) list.push(finding);
    else this.#evidence.isTruncated = true;
  }
}
