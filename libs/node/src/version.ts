export { API_VERSION, BUILD_DATE, COFFER_VERSION, REPORTED_VERSION as VERSION } from '@coffer/kernel';

/**
 * The format of what nodes store and send each other. A program refuses data of a later one (`checkVersion`), and uses
 * its own only when all members support it (`FormatKeeper`). docs/internals/design/node.md lists the formats.
 */
export const DATA_FORMAT = 8;
/** The newest format of the second release that is called 0.3.0, which added replication. The first reads up to 3. */
export const REPLICATION_FORMAT = 4;
/** The format of 0.4.0. Releases up to it mark their storage at startup, so their nodes cannot be rolled back. */
export const MARKED_AT_START_FORMAT = 5;
