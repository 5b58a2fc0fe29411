/* Selects the audit entries of an incident with a leaked value. */
import { onceForEach } from '@coffer/kernel';
import { mountPointOf } from './log-entry.ts';
import type { LogEntry } from './log-entry.ts';

/** Requests that sent or returned a value, and reads of the secrets that hold it within a longer one. */
export interface WantedValue {
  /** What the value looks like in the lines. */
  readonly forms: readonly string[];
  /** Each as `readKeyOf` gives it. */
  readonly reads: readonly string[];
}

const PATH_MEMBER = /"path":"((?:[^"\\]|\\.)*)"/g;

/** Texts that stand in a line as they are. Others are escaped there, in ways that have changed. */
export const isPlain = (text: string): boolean => /^[\w/.:@-]+$/.test(text);

/** Identifies a path, also after a move of its mount. @param path below the mount */
export const readKeyOf = (mountAccessor: string, path: string): string => `${mountAccessor}/${path}`;

const lastSegmentOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

const lookupOf = onceForEach(({ forms, reads }: WantedValue) => ({
  reads: new Set(reads),
  // A line is previewed as Latin-1.
  segments: new Set(reads.map((key) => Buffer.from(lastSegmentOf(key)).toString('latin1'))),
  hasEscapedForm: !forms.every(isPlain),
}));

/** Whole texts alone: parts of them would tell a secret letter by letter. */
export function hasValue(value: unknown, wanted: readonly string[]): boolean {
  if (typeof value === 'string') return wanted.includes(value);
  return typeof value === 'object' && value !== null && Object.values(value).some((inner) => hasValue(inner, wanted));
}

/** Whether a request sent or returned the value as a whole text. */
export const carriesValue = ({ request, response }: LogEntry, { forms }: WantedValue): boolean =>
  hasValue(request?.data, forms) || hasValue(response?.data, forms);

export function concernsValue(entry: LogEntry, wanted: WantedValue): boolean {
  const { request = {} } = entry;
  const path = request.path?.slice(mountPointOf(entry)?.length) ?? '';
  if (request.operation === 'read' && lookupOf(wanted).reads.has(readKeyOf(String(request.mount_accessor), path)))
    return true;
  return carriesValue(entry, wanted);
}

/** Rules out most lines before they are parsed. */
export function mayConcernValue(line: string, wanted: WantedValue): boolean {
  const { segments, hasEscapedForm } = lookupOf(wanted);
  if (hasEscapedForm || wanted.forms.some((form) => line.includes(form))) return true;
  return line.matchAll(PATH_MEMBER).some(([, path = '']) => path.includes('\\') || segments.has(lastSegmentOf(path)));
}
