import { addAbortSignal } from 'node:stream';
import { lookupPublic } from '@coffer/http-client';
import { reasonOf } from '@coffer/kernel';
import { RequestError, connectOutside } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';
import type { DnsProvider, Rfc2136Settings } from './dns-provider.ts';
import { hostAndPort, refuseClosedAddress } from './names.ts';
import { counted, refusalIn, signedUpdate } from './update-message.ts';
import type { Update } from './update-message.ts';

const TIMEOUT_MS = 10_000;

const ADVICE: Readonly<Record<string, string>> = {
  BADSIG: 'tsig_secret does not match the key',
  BADKEY: 'it has no authorized key with this tsig_key_name and tsig_algorithm',
  BADTIME: 'its clock and that of the node differ by more than five minutes',
  NOTAUTH: 'it is not authoritative for the zone, or the key is not allowed to update it',
  REFUSED: 'the key is not allowed to update these records',
};

/** Dynamic updates, by TCP. One message holds all records: the server takes all of them or none. */
export function rfc2136(settings: Rfc2136Settings, mount: MountContext, allowed: readonly string[]): DnsProvider {
  const { server, zone } = settings;
  const { host = '', port = 0 } = hostAndPort(server) ?? {};

  async function exchange(message: Buffer, signal: AbortSignal): Promise<Buffer> {
    const socket = connectOutside({ host, port, lookup: lookupPublic(allowed) });
    addAbortSignal(AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]), socket);
    socket.write(counted(message));
    let heard = Buffer.alloc(0);
    // Leaving the loop ends the connection.
    for await (const piece of socket) {
      heard = Buffer.concat([heard, piece as Buffer]);
      const end = heard.length < 2 ? Infinity : 2 + heard.readUInt16BE(0);
      if (heard.length >= end) return heard.subarray(2, end);
    }
    throw new Error('the connection closed without a response');
  }

  async function update(does: Update['does'], records: Update['records'], signal: AbortSignal): Promise<void> {
    refuseClosedAddress('server', host, allowed);
    const id = mount.random.below(0x1_0000);
    const { message, mac } = signedUpdate({ id, zone, does, records }, settings, mount.clock.nowMs());
    const doing = `updating ${zone} at ${server}`;
    let refusal: string | undefined;
    try {
      refusal = refusalIn(await exchange(message, signal), settings, mac);
    } catch (error) {
      throw new RequestError('outside-failed', `${doing}: ${reasonOf(error)}`, { cause: error });
    }
    if (refusal === undefined) return;
    const advice = ADVICE[refusal];
    const code = refusal === 'SERVFAIL' ? 'outside-failed' : 'bad-request';
    throw new RequestError(code, `${doing}: the server responded with ${refusal}${advice ? `: ${advice}` : ''}`);
  }

  return {
    check: (signal) => update('add', [], signal),
    add: (records, signal) => update('add', records, signal),
    remove: (records, signal) => update('remove', records, signal),
  };
}
