import { SEAL_STANZAS } from './seal-stanzas.ts';
import { SERVER_STANZAS } from './server-stanzas.ts';
import type { Stanza } from './stanza.ts';
import { STORAGE_STANZAS } from './storage-stanzas.ts';

/** Every stanza of the server's configuration. */
export const STANZAS: readonly Stanza[] = [...SERVER_STANZAS, ...STORAGE_STANZAS, ...SEAL_STANZAS];
