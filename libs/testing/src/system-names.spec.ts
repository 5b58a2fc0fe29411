import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemAddresses } from '@coffer/sdk';
import { TestNameServer } from './name-server.ts';

// Not beside the function: the SDK is built before the test tools, which use it.

const folder = mkdtempSync(join(tmpdir(), 'names-'));
const files = { hosts: join(folder, 'hosts'), resolver: join(folder, 'resolv.conf') };
const servers: TestNameServer[] = [];

const find = async (host: string, limitMs = 5000): Promise<readonly string[]> =>
  (await systemAddresses(host, AbortSignal.timeout(limitMs), files)).map(({ address }) => address);

async function nameServer(hosts: Readonly<Record<string, string>>): Promise<TestNameServer> {
  const server = await TestNameServer.open();
  servers.push(server);
  for (const [name, address] of Object.entries(hosts)) server.hosts.set(name, address);
  return server;
}

/** As a pod has it. */
function configure(asked: readonly TestNameServer[], others = 'search team.svc.test svc.test\noptions ndots:5'): void {
  writeFileSync(files.resolver, `${asked.map(({ address }) => `nameserver ${address}\n`).join('')}${others}\n`);
}

beforeEach(() => writeFileSync(files.hosts, ''));
afterEach(() => {
  for (const server of servers.splice(0)) server.close();
});
afterAll(() => rmSync(folder, { recursive: true }));

describe('names are found as the system finds them', () => {
  it('in the hosts file first, by any name of a line', async () => {
    const server = await nameServer({ db: '10.0.0.9' });
    configure([server]);
    writeFileSync(files.hosts, '# 10.0.0.8 db\n10.0.0.1\tmain DB # the old one\nfe80::1 db\n');
    expect(await find('db')).toEqual(['10.0.0.1', 'fe80::1']);
    expect(await find('Main.')).toEqual(['10.0.0.1']);
    expect(server.asked).toEqual([]);
  });

  it('in the search domains, before or after the name itself', async () => {
    const server = await nameServer({ 'db.svc.test': '10.0.0.2', 'db.other.svc.test': '10.0.0.3', 'a.b': '10.0.0.4' });
    configure([server]);
    expect(await find('db')).toEqual(['10.0.0.2']);
    expect(await find('db.other')).toEqual(['10.0.0.3']);
    expect(new Set(server.asked.splice(0))).toEqual(
      new Set(['db.team.svc.test', 'db.svc.test', 'db.other.team.svc.test', 'db.other.svc.test']),
    );
    expect(await find('a.b.')).toEqual(['10.0.0.4']);
    expect(new Set(server.asked.splice(0))).toEqual(new Set(['a.b']));
    configure([server], 'domain svc.test');
    expect(await find('db.other')).toEqual(['10.0.0.3']);
    expect(new Set(server.asked)).toEqual(new Set(['db.other', 'db.other.svc.test']));
    expect(await find('nobody')).toEqual([]);
  });

  it('by the next name server, where one is in trouble', async () => {
    const [broken, sound] = [await nameServer({}), await nameServer({ 'db.test': '10.0.0.5' })];
    broken.troubles.set('db.test', 'fails');
    configure([broken, sound], '');
    expect(await find('db.test')).toEqual(['10.0.0.5']);
    configure([broken], '');
    await expect(find('db.test')).rejects.toMatchObject({ code: 'EAI_AGAIN' });
  });

  it('by the machine itself: its own name, and addresses', async () => {
    configure([await nameServer({})]);
    expect(await find('localhost')).toEqual(['127.0.0.1', '::1']);
    expect(await find(hostname())).not.toEqual([]);
    for (const address of ['10.0.0.6', 'fe80::1', '::1']) expect(await find(address)).toEqual([address]);
    expect(await find('127.1')).toEqual(['127.0.0.1']);
    for (const none of ['no name', 'a..b', 'a'.repeat(300)]) expect(await find(none)).toEqual([]);
  });
});

it('silent name servers hold up nothing but their own names', async () => {
  const server = await nameServer({ 'db.test': '10.0.0.7' });
  configure([server], '');
  const names = Array.from({ length: 50 }, (_, index) => `${String(index)}.slow.test`);
  for (const name of names) server.troubles.set(name, 'is silent');
  const end = new AbortController();
  const slow = names.map((name) => systemAddresses(name, end.signal, files));
  const outcomes = Promise.allSettled(slow);
  const firstGivenUp = Promise.race(slow).catch(() => 'a silent name came first');
  expect(await Promise.race([find('db.test', 60_000), firstGivenUp])).toEqual(['10.0.0.7']);
  end.abort();
  for (const outcome of await outcomes)
    expect(outcome).toMatchObject({ status: 'rejected', reason: { code: 'EAI_AGAIN' } });
});
