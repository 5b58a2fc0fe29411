import { hash } from 'node:crypto';

/** Identifies the content of a storage entry, or its absence, to detect a later change. */
export const entryDigest = (value: Uint8Array | string = ''): string => hash('sha256', value, 'base64url');
