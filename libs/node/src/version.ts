export { API_VERSION, BUILD_DATE, COFFER_VERSION, REPORTED_VERSION as VERSION } from '@coffer/kernel';

/**
 * The form of what nodes keep and send each other. A program refuses data of a later one (`guardVersion`), and writes
 * its own only when all nodes read it (`FormatKeeper`). 2: packed records of KV version 2. 3: rows of tokens.
 */
export const DATA_FORMAT = 3;
/**
 * The format of clusters that have enabled replication, and the newest that this program reads. No other cluster is
 * raised to it. It keeps out releases that would lead a secondary as if it were a primary.
 */
export const REPLICATION_FORMAT = 4;
