import { setTimeout as pause } from 'node:timers/promises';
import { openEngine } from '@coffer/testing';
import type { EngineOptions, OpenEngine } from '@coffer/testing';
import type { RunningKnot, RunningPebble } from '@coffer/testing/databases';
import { AcmeEngine } from './acme.engine.ts';
import type { statusOf } from './status.ts';

export type Status = ReturnType<typeof statusOf>;

export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
export const ZONE = 'example.test';

export const providerAt = ({ address, secret }: RunningKnot) => ({
  type: 'rfc2136',
  zone: ZONE,
  server: address,
  tsig_key_name: 'sha256',
  tsig_secret: secret,
  check_servers: address,
});

export const accountAt = ({ directoryUrl, caPem, binding }: RunningPebble) => ({
  directory_url: directoryUrl,
  ca_bundle: caPem,
  contact: 'ops@example.test',
  terms_of_service_agreed: true,
  eab_key_id: binding.id,
  eab_hmac_key: binding.key,
});

/** Sets a mount's clock to the real time, and writes the provider `plain`. */
export async function connect(engine: OpenEngine, knot: RunningKnot): Promise<void> {
  await engine.clock.leap(Date.now() - engine.clock.nowMs());
  await engine.update('config', { allowed_internal_addresses: '127.0.0.0/8', dns_resolver: knot.address });
  await engine.update('dns-providers/plain', providerAt(knot));
}

/** A mount whose handlers all run twice, with the account and the provider `plain`. */
export async function openAcme(knot: RunningKnot, account: object, options: EngineOptions = {}): Promise<OpenEngine> {
  const engine = await openEngine(new AcmeEngine(), { conflicts: true, ...options });
  await connect(engine, knot);
  await engine.update('accounts/plain', { ...account });
  return engine;
}

export const order = (engine: OpenEngine, domains: string, more: object = {}, name = 'plain') =>
  engine.update(`certificates/${name}`, { account: 'plain', dns_provider: 'plain', domains, ...more });

export const status = async (engine: OpenEngine, name = 'plain'): Promise<Status> =>
  (await engine.read(`certificates/${name}`))?.data as Status;

/** Lets time pass on the mount's clock, and waits for what is due then. */
export async function pass(engine: OpenEngine, ms: number): Promise<void> {
  await engine.clock.leap(ms);
  await engine.idle();
}

/** Goes on second by second. Name servers take signatures that are five minutes off, so it ends before. */
export async function until(engine: OpenEngine, holds: (now: Status) => boolean, name = 'plain'): Promise<Status> {
  for (let second = 0; second < 200; second++) {
    await engine.idle();
    const now = await status(engine, name);
    if (holds(now)) return now;
    // An authority looks at records in its own time.
    if (now.order === 'waiting for the authority') await pause(20 * second);
    await engine.clock.advance(1000);
  }
  throw new Error(`it did not come to that: ${JSON.stringify(await status(engine, name))}`);
}

/** Until the try that is due has ended, one way or the other. */
export const settled = (engine: OpenEngine, name = 'plain'): Promise<Status> =>
  until(engine, (now) => now.order === '' && now.next_order_by !== 'request', name);
