import type { Command } from '../command.ts';
import { withErrorPrefix } from '../command-error.ts';
import { UsageError } from '../flags.ts';
import { waitsForResult } from '../unfinished-work.ts';
import { sendRevocation, syncFlag } from './revocation.ts';

const leaseLookup: Command = {
  name: 'lease lookup',
  synopsis: 'Lookup the lease of a secret',
  usage: 'ID',
  help: 'Shows a lease.\n\n    $ vault lease lookup database/creds/readonly/2f6a614c',
  http: true,
  output: 'format',
  arguments: { min: 0, max: 1, text: '1' },
  async run({ client, args, print }) {
    if (args.length === 0) throw new UsageError('Missing ID!');
    const id = (args[0] ?? '').trim();
    const answer = await withErrorPrefix(
      `error looking up lease id ${id}`,
      client.send({ method: 'PUT', path: 'sys/leases/lookup', body: { lease_id: id } }),
    );
    return answer ? print.secret(answer) : 0;
  },
};

const leaseRenew: Command = {
  name: 'lease renew',
  synopsis: 'Renew the lease of a secret',
  usage: '[options] ID',
  help: 'Renews the lease of a secret.\n\n    $ vault lease renew database/creds/readonly/2f6a614c',
  http: true,
  output: 'format',
  flags: [
    {
      name: 'increment',
      kind: 'duration',
      value: 'duration',
      help: 'Requested TTL, counted from now.',
      aliases: ['i'],
    },
  ],
  arguments: { min: 0, max: 1, text: '1-2' },
  async run({ client, flags, args, print }) {
    if (args.length === 0) throw new UsageError('Missing ID!');
    const id = (args[0] ?? '').trim();
    const increment = flags.seconds('increment');
    const answer = await withErrorPrefix(
      `Error renewing ${id}`,
      client.send({ method: 'PUT', path: 'sys/leases/renew', body: { increment, lease_id: id } }),
    );
    return answer ? print.secret(answer) : 0;
  },
};

const leaseRevoke: Command = {
  name: 'lease revoke',
  synopsis: 'Revokes leases and secrets',
  usage: '[options] ID',
  help: 'Revokes a lease, or with -prefix all leases below a path. Exits with 2 if a credential may still be valid.\n\n    $ vault lease revoke database/creds/readonly/2f6a614c',
  http: true,
  flags: [
    {
      name: 'force',
      kind: 'bool',
      help: 'Remove the leases even if revocation fails. Requires -prefix.',
      aliases: ['f'],
    },
    { name: 'prefix', kind: 'bool', help: 'Treat the argument as a path prefix.' },
    syncFlag,
  ],
  arguments: { min: 1, max: 1 },
  async run(context) {
    const { flags, args, print } = context;
    const id = (args[0] ?? '').trim();
    const force = flags.bool('force');
    const prefix = flags.bool('prefix');
    if (force && !prefix) throw new UsageError('Specifying -force requires also specifying -prefix');
    if (force) {
      print.error('Warning! Force-removing leases can cause Vault to become out of sync with secret engines!');
      const request = { method: 'PUT', path: `sys/leases/revoke-force/${id}` } as const;
      await sendRevocation(context, `Error force revoking leases with prefix ${id}`, request);
      print.line(`Success! Force revoked any leases with prefix: ${id}`);
      return 0;
    }
    const failed = prefix ? `Error revoking leases with prefix ${id}` : `Error revoking lease ${id}`;
    const path = `sys/leases/${prefix ? 'revoke-prefix' : 'revoke'}/${id}`;
    await sendRevocation(context, failed, { method: 'PUT', path, body: { sync: waitsForResult(flags) } });
    // Without -sync, scripts expect the line that Vault prints.
    if (!flags.bool('sync')) print.line('All revocation operations queued successfully!');
    else print.line(prefix ? `Success! Revoked any leases with prefix: ${id}` : `Success! Revoked lease: ${id}`);
    return 0;
  },
};

export const leaseCommands: readonly Command[] = [leaseLookup, leaseRenew, leaseRevoke];
