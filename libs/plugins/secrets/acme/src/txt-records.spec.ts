/** However an order ends, its records go. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { TestNameServer } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { runKnot, runPebble } from '@coffer/testing/databases';
import { providers } from './records.ts';
import type { Acme } from './records.ts';
import { laid, lay } from './txt-records.ts';
import { ZONE, accountAt, openAcme, order, pass, providerAt, settled, until } from './world.fixture.ts';

const knot = await runKnot({ [ZONE]: [] });
const [pebble, lagging] = await Promise.all([runPebble(knot.address), TestNameServer.open()]);
afterAll(async () => {
  lagging.close();
  await Promise.all([knot.program.remove(), pebble.program.remove()]);
});

const textsOf = (host: string) => knot.texts(`_acme-challenge.${host}.${ZONE}`);
const listed = async (engine: OpenEngine) => (await engine.read('dns-providers/plain'))?.data?.records;

/** A mount whose record lies in the zone, and does not reach a second server. */
async function waiting(host: string): Promise<OpenEngine> {
  const engine = await openAcme(knot, accountAt(pebble));
  const checking = { check_servers: [knot.address, lagging.address], propagation_timeout: 20 };
  await engine.update('dns-providers/plain', { ...providerAt(knot), ...checking });
  await order(engine, `${host}.${ZONE}`);
  await engine.idle();
  await pass(engine, 1);
  expect(await textsOf(host)).toHaveLength(1);
  return engine;
}

describe('a record', () => {
  it('is not shown to the authority before all servers have it', async () => {
    const engine = await waiting('slow');
    await pass(engine, 10_000);
    lagging.texts.set(`_acme-challenge.slow.${ZONE}`, await textsOf('slow'));
    expect(await listed(engine)).toEqual([`_acme-challenge.slow.${ZONE}`]);
    expect(await settled(engine)).toMatchObject({ status: 'valid', failures: 0 });
  });

  it('goes when it does not show in time', async () => {
    const engine = await waiting('never');
    expect((await settled(engine)).last_error).toBe(
      `${lagging.address} does not return the record at _acme-challenge.never.${ZONE}, and propagation_timeout has elapsed`,
    );
    expect([await textsOf('never'), await listed(engine)]).toEqual([[], []]);
  });

  it('goes when its certificate and its provider are deleted, and the node is lost', async () => {
    const engine = await waiting('deleted');
    await engine.delete('certificates/plain');
    await engine.delete('dns-providers/plain');
    await (await engine.takenOver()).idle();
    expect(await textsOf('deleted')).toEqual([]);
  });

  it('goes with the mount', async () => {
    const engine = await waiting('unmounted');
    await engine.withType((type, own) => type.cleanUp?.(own, new AbortController().signal));
    expect(await textsOf('unmounted')).toEqual([]);
  });

  it('goes as soon as a key that the server refused is put right', async () => {
    const engine = await waiting('refused');
    await engine.update('dns-providers/plain', { ...providerAt(knot), tsig_secret: 'A'.repeat(44) });
    await engine.delete('certificates/plain');
    await engine.idle();
    expect(await listed(engine)).toHaveLength(1);
    await engine.update('dns-providers/plain', providerAt(knot));
    await pass(engine, 10_000);
    expect([await textsOf('refused'), await listed(engine)]).toEqual([[], []]);
  });

  it('is added again by the key that the provider has by then', async () => {
    const engine = await waiting('rotated');
    await engine.mount.transact(async (view) => {
      const [id = ''] = await laid.list(view);
      const noted = await laid.get(view, id);
      if (noted?.settings.type !== 'rfc2136') throw new Error('no records were noted');
      laid.put(view, id, { ...noted, settings: { ...noted.settings, secret: 'A'.repeat(44) } });
    });
    await pass(engine, 5000);
    lagging.texts.set(`_acme-challenge.rotated.${ZONE}`, await textsOf('rotated'));
    expect(await settled(engine)).toMatchObject({ status: 'valid', failures: 0 });
  });

  it('goes when the node is lost before it hears that the server has added it', async () => {
    // The first connection is the check, the second adds the record.
    const sockets: Socket[] = [];
    const between = createServer((socket) => {
      const server = connect(Number(knot.address.split(':')[1]), '127.0.0.1');
      server.on('error', () => socket.destroy());
      socket.on('error', () => server.destroy());
      socket.on('close', () => server.destroy()).pipe(server);
      if (sockets.push(socket) !== 2) server.pipe(socket);
    });
    await once(between.listen(0, '127.0.0.1').unref(), 'listening');
    const engine = await openAcme(knot, accountAt(pebble));
    const server = `127.0.0.1:${String((between.address() as AddressInfo).port)}`;
    await engine.update('dns-providers/plain', { ...providerAt(knot), server });
    await order(engine, `lost.${ZONE}`);
    for (let tries = 0; tries < 1000 && (await textsOf('lost')).length === 0; tries++)
      await Promise.all([engine.clock.advance(1), pause(20)]);
    expect([await textsOf('lost'), await listed(engine)]).toEqual([[expect.any(String)], []]);
    const next = await engine.takenOver();
    await next.delete('certificates/plain');
    await next.idle();
    between.close();
    expect(await textsOf('lost')).toEqual([]);
  });

  it('does not wait behind another one for a server that hangs', async () => {
    const silent = createServer();
    await once(silent.listen(0, '127.0.0.1').unref(), 'listening');
    const engine = await openAcme(knot, accountAt(pebble));
    const server = `127.0.0.1:${String((silent.address() as AddressInfo).port)}`;
    await engine.update('dns-providers/silent', { ...providerAt(knot), server });
    const add = async (provider: string): Promise<boolean> => {
      const settings = await providers.get(engine.mount.view, provider);
      if (!settings) throw new Error('the provider was not stored');
      const wanted = { orderId: provider, provider, settings, records: [] };
      const { signal } = new AbortController();
      return engine.withType((_, own) => lay(own as Acme, wanted, signal, () => Promise.resolve(true)));
    };
    const first = expect(add('silent')).rejects.toMatchObject({ status: 500 });
    const [socket] = (await once(silent, 'connection')) as [Socket];
    silent.close();
    expect([await add('silent'), await add('plain')]).toEqual([false, true]);
    socket.destroy();
    await first;
    await expect(add('silent')).rejects.toThrow('ECONNREFUSED');
  });

  it('is not looked for at a name server of the zone whose address is not allowed', async () => {
    const engine = await openAcme(knot, accountAt(pebble));
    await engine.update('dns-providers/plain', { ...providerAt(knot), check_servers: '' });
    await order(engine, `own.${ZONE}`);
    const { last_error: text } = await until(engine, (now) => now.last_error !== '');
    expect(text).toContain('no address was found for a name server of example.test');
  });
});
