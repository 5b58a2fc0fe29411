import type { ChainKeyVersion } from '@coffer/core-api';
import { chainKeysOf } from '@coffer/core-audit/log-format';
import { offLoopWork } from '@coffer/sdk';
import { forwardLines } from '../search/forward-lines.ts';
import { LineChecker, noEvidence, timeOfLine } from './line-checker.ts';
import type { Evidence } from './line-checker.ts';

/** Whole lines of a file that a client has. */
export interface FilePart {
  readonly file: string;
  /** The number of the first. */
  readonly line: number;
  /** In base64. */
  readonly blocks: readonly string[];
}

/** @param keys are wiped */
export async function checkLines(
  keys: readonly ChainKeyVersion[],
  { file, line, blocks }: FilePart,
): Promise<Evidence> {
  const evidence = noEvidence();
  const checker = new LineChecker(chainKeysOf(keys), { file, line, allowsHeaders: true }, evidence);
  for await (const lines of forwardLines(blocks.map((block) => Buffer.from(block, 'base64'))))
    for (const { bytes } of lines) checker.check(bytes, timeOfLine(bytes));
  return evidence;
}

export const checkingLines = offLoopWork(import.meta.url, checkLines);
