import { fromBytesText } from '../bytes-text.ts';
import type { TemplatePosition } from '../template-error.ts';

/** The line and column of a byte. */
export function placeOf(source: string, at: number): TemplatePosition {
  const before = source.slice(0, at);
  const lineStart = before.lastIndexOf('\n') + 1;
  return { line: before.split('\n').length, column: [...fromBytesText(before.slice(lineStart))].length + 1 };
}
