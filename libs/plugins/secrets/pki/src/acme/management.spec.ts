import type { OpenEngine } from '@coffer/testing';
import { accounts } from './accounts.ts';
import type { Account } from './accounts.ts';
import { AcmeClient, errorOf, openAcme, registeredIn } from './acme-client.fixture.ts';

const PATH = 'acme/mgmt/account/keyid';

let engine: OpenEngine;
beforeEach(async () => {
  engine = await openAcme();
});
afterEach(() => engine.close());

const idOf = ({ kid = '' }: AcmeClient): string => kid.slice(kid.lastIndexOf('/') + 1);
const read = async (client: AcmeClient) => (await engine.read(`${PATH}/${idOf(client)}`))?.data;

describe('the management of ACME accounts', () => {
  it('lists accounts, and shows one with its binding and its own orders', async () => {
    const binding = (await engine.update('acme/new-eab', {}))?.data ?? {};
    const [client, other] = [new AcmeClient(engine), await registeredIn(engine)];
    await client.register({ contact: ['mailto:a@example.com'], externalAccountBinding: client.binding(binding) });
    const order = (await client.order('a.example.com')).headers.location;
    expect((await engine.ask('list', `${PATH}/`))?.data?.keys).toEqual([idOf(client), idOf(other)].sort());
    const now = new Date(engine.clock.nowMs()).toISOString().replace('.000', '');
    expect(await read(client)).toMatchObject({
      status: 'valid',
      directory: 'acme/',
      contacts: ['mailto:a@example.com'],
      created_time: now,
      revoked_time: '',
      eab: { eab_id: binding.id, created_time: now },
      orders: [{ status: 'pending', identifiers: ['a.example.com'], cert_serial_number: '' }],
    });
    expect(JSON.stringify(await read(client))).not.toContain(String(binding.key));
    expect((await client.post('acme/orders')).body).toEqual({ orders: [order] });
    expect((await other.post('acme/orders')).body).toEqual({ orders: [] });
  });

  it('revokes an account, and makes it valid again', async () => {
    const client = await registeredIn(engine);
    await engine.update(`${PATH}/${idOf(client)}`, { status: 'revoked' });
    expect(errorOf(await client.order('a.example.com'))).toEqual([401, 'unauthorized']);
    await engine.update(`${PATH}/${idOf(client)}`, { status: 'valid' });
    expect((await client.order('a.example.com')).status).toBe(201);
  });

  it('rejects other statuses and unknown accounts', async () => {
    const path = `${PATH}/${idOf(await registeredIn(engine))}`;
    for (const status of ['deactivated', '']) await expect(engine.update(path, { status })).rejects.toThrow('status:');
    await expect(engine.update(`${PATH}/none`, { status: 'valid' })).rejects.toMatchObject({ status: 404 });
  });

  it('shows an account that was stored without its creation time', async () => {
    const client = await registeredIn(engine);
    await engine.mount.transact(async (view) => {
      const older = { ...(await accounts.get(view, idOf(client))), createdMs: undefined };
      accounts.put(view, idOf(client), older as unknown as Account);
    });
    expect(await read(client)).toMatchObject({ status: 'valid', created_time: '', eab: {}, contacts: null });
  });
});
