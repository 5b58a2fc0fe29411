import { stripVTControlCharacters } from 'node:util';
import { jsonObjectIn } from '@coffer/kernel';
import { LINE_BYTES_MAX, linesOf } from './audit-lines.ts';

/** One message of a log, which may span several lines. */
export interface LogRecord {
  /** The number of its first line. */
  readonly line: number;
  readonly text: string | Error;
}

interface Fragment {
  readonly stream: string;
  readonly text: string;
  readonly isPartial: boolean;
}

/** Of containerd and CRI-O: time, stream, and whether the message is partial or full. */
const CRI_HEADER = /^\d{4}-\S+ (stdout|stderr) ([PF])(?: |$)/;

/** Container runtimes split longer messages. */
const FRAGMENT_BYTES = 16 * 1024;

function fragmentOf(line: string): Fragment {
  const [header, stream = '', tag] = CRI_HEADER.exec(line) ?? [];
  if (header !== undefined) return { stream, text: line.slice(header.length), isPartial: tag === 'P' };
  const docker = line.startsWith('{"log":') ? jsonObjectIn(line) : undefined;
  if (typeof docker?.log !== 'string') return { stream: '', text: line, isPartial: false };
  // Collectors that keep Docker's fields may remove the line end from whole messages.
  const { log: text } = docker;
  const isPartial = !text.endsWith('\n') && Buffer.byteLength(text) >= FRAGMENT_BYTES && !jsonObjectIn(text);
  return { stream: docker.stream === 'stderr' ? 'stderr' : 'stdout', text, isPartial };
}

function extended({ line, text }: LogRecord, more: string): LogRecord {
  if (text instanceof Error) return { line, text };
  return { line, text: text.length + more.length > LINE_BYTES_MAX ? new Error('the entry is too long') : text + more };
}

async function* messagesOf(log: AsyncIterable<Uint8Array>): AsyncGenerator<LogRecord> {
  const partial = new Map<string, LogRecord>();
  let line = 0;
  for await (const content of linesOf(log)) {
    line++;
    if (content instanceof Error) {
      yield { line, text: content };
      continue;
    }
    const plain = content.includes('\u001b') ? stripVTControlCharacters(content) : content;
    const { stream, text, isPartial } = fragmentOf(plain.replace(/\r$/, ''));
    const record = extended(partial.get(stream) ?? { line, text: '' }, text);
    partial.delete(stream);
    if (isPartial) partial.set(stream, record);
    else yield record;
  }
  yield* partial.values();
}

/** The messages of a log. An indented JSON object, as `jq` prints it, is one message, also within an array. */
export async function* recordsOf(log: AsyncIterable<Uint8Array>): AsyncGenerator<LogRecord> {
  let open: LogRecord | undefined;
  let openIndent = 0;
  for await (const record of messagesOf(log)) {
    const text = String(record.text);
    const [indent, content] = [text.search(/\S/), text.trim()];
    if (content === '') continue;
    if (open && indent > openIndent) {
      open = extended(open, content);
      continue;
    }
    const isEnd = open !== undefined && /^\},?$/.test(content);
    if (open) yield isEnd ? extended(open, '}') : open;
    [open, openIndent] = [content === '{' ? record : undefined, indent];
    if (!open && !isEnd && content !== '[' && content !== ']') yield record;
  }
  if (open) yield open;
}
