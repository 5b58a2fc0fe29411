import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { connect, createServer } from 'node:tls';
import { readCertificate } from '@coffer/x509';
import { EC, TestAuthority, derOf } from '../issuers/authority.fixture.ts';
import { revocations } from '../inventory/certificate-store.ts';

let authority: TestAuthority;
beforeEach(async () => {
  authority = await TestAuthority.open();
});
afterEach(() => authority.engine.close());

const ask: TestAuthority['ask'] = (path, sent) => authority.ask(path, sent);
const issue = (place = '') => ask(`${place}issue/any`, { common_name: 'a.example' });

const HOUR_MS = 3_600_000;

describe('a revoked certificate', () => {
  it('is revoked for each issuer that has the name and key of its signer', async () => {
    const before = await issue();
    await ask('revoke', { serial_number: before.serial_number });
    await ask('root/generate/existing', { common_name: 'Top', issuer_name: 'renewed' });
    await ask('root/generate/internal', { common_name: 'Top', issuer_name: 'namesake', ...EC });
    const [after, good] = [await issue('issuer/renewed/'), await issue('issuer/renewed/')];
    await ask('revoke', { serial_number: after.serial_number });
    for (const name of ['top', 'renewed'])
      expect((await authority.listed(`issuer/${name}/crl/der`)).toSorted()).toEqual(
        [before.serial_number, after.serial_number].sort(),
      );
    expect(await authority.listed('issuer/namesake/crl/der')).toEqual([]);
    const statuses = await Promise.all([before, after, good].map((one) => authority.status(one.certificate)));
    expect(statuses).toEqual(['revoked', 'revoked', 'good']);
  });

  it.each(['issuer/top', 'root'])('stays revoked when its issuer is imported again after DELETE %s', async (path) => {
    const [before, after] = [await issue(), await issue()];
    await ask('revoke', { serial_number: before.serial_number });
    await authority.engine.delete(path);
    await ask('config/ca', { pem_bundle: [authority.root.certificate, authority.root.private_key].join('\n') });
    expect(await authority.listed()).toEqual([before.serial_number]);
    expect(await authority.status(before.certificate)).toBe('revoked');
    await ask('revoke', { serial_number: after.serial_number });
    expect(await authority.listed()).toContain(after.serial_number);
  });

  it('is told from a good one by OCSP where its role keeps none', async () => {
    await authority.engine.patch('roles/any', { no_store: true });
    const { certificate } = await issue();
    expect(await authority.status(certificate)).toBe('good');
    await ask('revoke', { certificate });
    expect(await authority.status(certificate)).toBe('revoked');
  });

  it("is refused by Node's TLS, which took it before", async () => {
    const { certificate, private_key: key, serial_number } = await issue();
    const server = createServer({ cert: certificate, key }, (socket) => socket.end()).listen(0, '127.0.0.1');
    await once(server, 'listening');
    async function visit(): Promise<void> {
      const crl = String((await authority.engine.read('cert/crl'))?.data?.certificate);
      const { port } = server.address() as AddressInfo;
      const socket = connect({ host: '127.0.0.1', port, servername: 'a.example', ca: authority.root.certificate, crl });
      await once(socket.resume(), 'close');
    }
    try {
      await visit();
      await ask('revoke', { serial_number });
      await expect(visit()).rejects.toMatchObject({ code: 'CERT_REVOKED' });
    } finally {
      server.close();
    }
  });

  it('is listed once its issuer may sign lists again', async () => {
    const { serial_number } = await issue();
    await authority.engine.patch('issuer/top', { usage: 'issuing-certificates' });
    await ask('revoke', { serial_number });
    await authority.engine.patch('issuer/top', { usage: 'issuing-certificates,crl-signing' });
    expect(await authority.listed()).toEqual([serial_number]);
  });
});

describe('revoke', () => {
  it('refuses an issuer of the mount, which would go on certifying', async () => {
    for (const name of ['serial_number', 'certificate'])
      await expect(ask('revoke', { [name]: authority.root[name] })).rejects.toThrow('to its own CRL is not allowed');
  });

  it('refuses a certificate whose number is that of another one', async () => {
    const next = await ask('root/generate/internal', { common_name: 'Next', ...EC });
    const { certificate } = await ask('issuer/top/sign-self-issued', { certificate: next.certificate });
    await authority.engine.delete(`issuer/${String(next.issuer_id)}`);
    await expect(ask('revoke', { certificate })).rejects.toThrow('same serial but unequal value');
  });
});

describe('a list that is longer than one write', () => {
  const COUNT = 6000;
  const SECONDS_MS = 20_000;

  beforeEach(async () => {
    const { engine, root } = authority;
    const revoked = { revokedMs: engine.clock.nowMs() - 1000, notAfterMs: engine.clock.nowMs() + HOUR_MS };
    await engine.mount.transact((view) => {
      for (let at = 0; at < COUNT; at++)
        revocations.put(view, `${String(root.issuer_id)}/7f${at.toString(16).padStart(38, '0')}`, revoked);
    });
  });

  /** Of the values in which lists are kept. */
  async function lengths(): Promise<readonly number[]> {
    const { view } = authority.engine.mount;
    const keys = await view.keys({ from: 'crl', to: 'crm', limit: 100 });
    return Promise.all(keys.map(async (key) => (await view.get(key))?.length ?? 0));
  }

  it('is kept in pieces, signed again before it ends, and leaves none behind', async () => {
    const { serial_number } = await issue();
    await ask('revoke', { serial_number });
    await authority.wait(SECONDS_MS);
    const list = await authority.list();
    expect(list.serialNumbers).toHaveLength(COUNT + 1);
    expect(list.isSignedBy(readCertificate(derOf(authority.root.certificate)))).toBe(true);
    const first = await lengths();
    expect(Math.max(...first)).toBeLessThan(300_000);
    // A clock that ran on for hours while the list is signed would end that task's minute, and start it a second time.
    await authority.engine.clock.leap(60 * HOUR_MS);
    await authority.engine.idle();
    await authority.wait(SECONDS_MS);
    expect((await authority.list()).thisUpdateMs).toBeGreaterThan(list.thisUpdateMs);
    expect(await lengths()).toHaveLength(first.length);
    await ask('config/crl', { disable: true });
    expect([await authority.listed(), (await lengths()).length]).toEqual([[], 1]);
  });

  it('names what was revoked while it was being signed', async () => {
    const { engine } = authority;
    const [first, second] = [await issue(), await issue()];
    await ask('revoke', { serial_number: first.serial_number });
    const offLoop = engine.mount.offLoop.bind(engine.mount);
    let meanwhile: Promise<unknown> | undefined;
    engine.mount.offLoop = async (work, ...args) => {
      await (meanwhile ??= ask('revoke', { serial_number: second.serial_number }));
      return offLoop(work, ...args);
    };
    await authority.wait(SECONDS_MS);
    await authority.wait(SECONDS_MS);
    expect(meanwhile).toBeDefined();
    expect(await authority.listed()).toContain(second.serial_number);
  });

  it('has a list of what came since', async () => {
    await ask('config/crl', { auto_rebuild: true, enable_delta: true });
    await authority.wait(SECONDS_MS);
    const { serial_number } = await issue();
    await ask('revoke', { serial_number });
    await authority.engine.read('crl/rotate-delta');
    await authority.wait(SECONDS_MS);
    expect(await authority.listed('crl/delta')).toEqual([serial_number]);
    expect((await authority.list()).serialNumbers).toHaveLength(COUNT);
  });
});
