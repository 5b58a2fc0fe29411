export { openImport } from './run/open-import.ts';
export type { Import, ImportSource } from './run/open-import.ts';
export type { PartReport, Staying } from './run/report.ts';
export type { Failure, PartResult } from './run/take-over.ts';
export { SourceError } from './source/source-error.ts';
export { SnapshotSource } from './source/snapshot-source.ts';
