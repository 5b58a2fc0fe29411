import type { Conflict } from './report.ts';

/** The import was refused before it changed anything. */
export class ImportError extends Error {
  override readonly name = 'ImportError';
  readonly code:
    'conflicts' | 'other-source' | 'older-source' | 'superseded' | 'cut-over' | 'not-staged' | 'not-coffer';
  readonly conflicts: readonly Conflict[];

  constructor(code: ImportError['code'], message: string, conflicts: readonly Conflict[] = []) {
    super(message);
    this.code = code;
    this.conflicts = conflicts;
  }
}
