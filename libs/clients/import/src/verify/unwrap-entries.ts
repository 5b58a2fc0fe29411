import { jsonObjectIn } from '@coffer/kernel';
import { parseEntry } from './audit-entry.ts';
import type { AuditEntry } from './audit-entry.ts';
import { isData } from './objects.ts';

type Found = readonly (AuditEntry | Error)[];

/** Levels of objects, arrays and strings around an entry. */
const DEPTH_MAX = 12;
/** What a piece of an audit entry has, however its quotes are escaped. */
const AUDIT_TEXT = /"(auth|request|response)\\*"|hmac-sha256:/;
const SERVER_LOG_LEVEL = /\[(TRACE|DEBUG|INFO|WARN|ERROR)\]/;
/** Pieces of JSON, and binary data. */
const DAMAGE = /^\s*\{|\{"|":|"\}|[\0\uFFFD]/;

/** A device's `prefix`, syslog's header, or the other columns of a CSV file may be around the JSON. */
function jsonIn(text: string): unknown {
  if (/^\s*\[\s*\{/.test(text)) return jsonObjectIn(`{"items":${text}}`);
  const json = text.slice(Math.max(0, text.search(/\{\s*\\?"/)), text.lastIndexOf('}') + 1);
  if (json.startsWith('{\\"')) return jsonObjectIn(`{"text":"${json}"}`);
  return jsonObjectIn(json.startsWith('{""') ? json.replaceAll('""', '"') : json);
}

function search(value: unknown, depth: number): Found {
  if (depth > DEPTH_MAX) return [new Error('the JSON is nested too deeply')];
  if (typeof value === 'string') return AUDIT_TEXT.test(value) ? entriesIn(value, depth + 1) : [];
  if (Array.isArray(value)) return value.flatMap((item) => search(item, depth + 1));
  if (!isData(value)) return [];
  const own = value.type === 'request' || value.type === 'response' || isData(value.request) ? [parseEntry(value)] : [];
  if (own.some(isEntry)) return own;
  // A collector may keep the same entry twice, as text and parsed.
  const members = Object.values(value).map((member) => search(member, depth + 1));
  return members.find((found) => found.some(isEntry)) ?? [...own, ...members.flat()].slice(0, 1);
}

const isEntry = (found: Found[number]): boolean => !(found instanceof Error);

/**
 * The audit entries in a message, in whichever field a log collector has put them. There are none in other output, such
 * as the server's log. In place of what may be a damaged entry, there is an Error, which quotes nothing.
 */
export function entriesIn(text: string, depth = 0): Found {
  const json = jsonIn(text);
  const found = search(json, depth);
  if (found.length > 0) return found;
  const isDamaged = SERVER_LOG_LEVEL.test(text)
    ? text.includes('hmac-sha256:')
    : DAMAGE.test(text) || AUDIT_TEXT.test(text);
  // The end of a truncated entry may contain a valid object.
  const isWhole = json !== undefined && !text.slice(0, text.indexOf('{')).includes('":');
  return isDamaged && !isWhole ? [new Error('the line is not valid JSON')] : [];
}
