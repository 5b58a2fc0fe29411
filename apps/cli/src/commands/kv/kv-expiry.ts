import { EXPIRY_KEY, EXPIRY_WARNING_DAYS } from '@coffer/kernel';
import type { Command } from '../../command.ts';
import { mountFlag } from './kv.ts';

const setExpiry: Command = {
  name: 'kv set-expiry',
  synopsis: 'Sets or clears the expiry date of a secret',
  usage: '[options] KEY DATE',
  help: `Stores DATE as "${EXPIRY_KEY}" in the custom metadata of a KV version 2 secret, and keeps its other metadata. DATE is a day (00:00 UTC), an RFC 3339 time, a duration from now, or "never". An expired secret can still be read.\n\n    $ vault kv set-expiry secret/app 2030-01-31\n    $ vault kv set-expiry secret/app 90d`,
  http: true,
  output: 'format',
  flags: [mountFlag],
  completes: ['kv-path'],
  arguments: { min: 2, max: 2 },
  run: async (context) => (await import('../../expiry/set-expiry.ts')).setExpiry(context),
};

const expiring: Command = {
  name: 'kv expiring',
  synopsis: 'Lists secrets that have expired or expire soon',
  usage: '[options] [PATH...]',
  help: 'Checks the expiry dates of the secrets at or below each PATH, or in all KV version 2 mounts that the token may see. It lists and reads metadata, and reads no values. Denied paths and unreadable dates are reported as unknown, with exit code 2.\n\n    $ vault kv expiring -within=90d secret/shop',
  http: true,
  output: 'format',
  flags: [
    mountFlag,
    {
      name: 'within',
      kind: 'text',
      value: 'duration',
      help: `How far to look ahead. The default is ${String(EXPIRY_WARNING_DAYS)}d.`,
    },
  ],
  completes: 'kv-path',
  arguments: { min: 0, max: Number.POSITIVE_INFINITY },
  run: async (context) => (await import('../../expiry/expiring.ts')).expiring(context),
};

export const kvExpiryCommands: readonly Command[] = [setExpiry, expiring];
