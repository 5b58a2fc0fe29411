/**
 * What a task or `periodic` does, which decides when it is paused: see `docs/operations/paused-work.md`.
 *
 * - `scheduled`: anything, such as deleting or revoking by `nowMs()`.
 * - `rotation`: replaces a credential or key that a promoted disaster recovery secondary would need.
 * - `maintenance`: finishes what a request began, or deletes and revokes nothing by `nowMs()`.
 * - `validation`: maintenance that a client waits for. It may read from other servers, but changes nothing there.
 * - `derived-data`: calls no other server, and writes only derived data, such as a CRL or an index.
 */
export type BackgroundWork = 'scheduled' | 'rotation' | 'maintenance' | 'validation' | 'derived-data';

/**
 * What a path does with a key, which a copy of a cluster shares with production.
 *
 * - `credential-signing`: signs a credential or revocation list that production would accept.
 * - `key-use`: signs other data, or exports a key.
 */
export type RequestWork = 'credential-signing' | 'key-use';
