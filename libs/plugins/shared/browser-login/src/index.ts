export { endingRecords } from './ending-records.ts';
export type { Ending, EndingRecords } from './ending-records.ts';
