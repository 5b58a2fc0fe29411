/** Our own version. */
export const COFFER_VERSION = '0.3.0';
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
/** The level of Vault's API that is spoken; clients choose features by it. */
export const API_VERSION = '1.21.0';
/** As `sys/health` and `sys/seal-status` tell it: semantic versioning with our own as build metadata. */
export const VERSION = `${API_VERSION}+coffer.${COFFER_VERSION}`;
/** When this version was made; RFC 3339. */
export const BUILD_DATE = '2026-12-26T00:00:00Z';
