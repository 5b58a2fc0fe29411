import { EC, TestAuthority, csrOf } from '../issuers/authority.fixture.ts';

const NOTE = Buffer.from('{"owner":"ann"}').toString('base64');
const csr = csrOf('/CN=a.example');

let authority: TestAuthority;
beforeEach(async () => {
  authority = await TestAuthority.open();
});

const issue = (sent: object = {}, path = 'issue/any') =>
  authority.ask(path, { common_name: 'a.example', cert_metadata: NOTE, ...sent });
const noted = async (serial = '') => (await authority.engine.read(`cert-metadata/${serial}`))?.data;
const listed = async (path: string, page = {}) =>
  ((await authority.engine.ask('list', `${path}/`, page))?.data?.keys ?? []) as readonly string[];

describe('metadata of a certificate', () => {
  it.each([
    ['issue/any', 'any'],
    ['issuer/top/sign/any', 'any'],
    ['sign-verbatim', ''],
  ])('is kept by %s', async (path, role) => {
    const { serial_number, expiration } = await issue({ csr, ttl: '1h' }, path);
    expect(await noted(serial_number?.replaceAll(':', '-').toUpperCase())).toEqual({
      cert_metadata: NOTE,
      expiration: new Date(Number(expiration) * 1000).toISOString().replace('.000', ''),
      issuer_id: authority.root.issuer_id,
      role,
      serial_number,
    });
  });

  it('is taken in lines, as the program base64 writes it', async () => {
    const { serial_number } = await issue({ cert_metadata: `${NOTE.slice(0, 8)}\n${NOTE.slice(8)}\r\n` });
    expect(await noted(serial_number)).toMatchObject({ cert_metadata: NOTE });
  });

  it('is kept where the certificate is not, and not where there is none', async () => {
    await authority.ask('roles/brief', { allow_any_name: true, ttl: '1h', no_store: true, ...EC });
    const { serial_number } = await issue({}, 'issue/brief');
    expect(await noted((await issue({ cert_metadata: '' })).serial_number)).toBeUndefined();
    expect(await listed('cert-metadata')).toEqual([serial_number]);
  });

  it('is refused, with its certificate, where the role forbids it or it is no base64', async () => {
    await authority.ask('roles/bare', { allow_any_name: true, ttl: '1h', no_store_metadata: true, ...EC });
    for (const path of ['issue/bare', 'sign-verbatim/bare'])
      await expect(issue({ csr }, path)).rejects.toThrow('the role sets no_store_metadata');
    await expect(issue({ cert_metadata: 'a b!' })).rejects.toThrow('cert_metadata: expected base64');
    await expect(issue({ cert_metadata: 'AAAA'.repeat(20_000) })).rejects.toThrow('expected at most 65536');
    expect(await listed('certs')).toEqual([authority.root.serial_number]);
  });

  it('is removed by tidy_cert_metadata alone, once its certificate and the buffer have ended', async () => {
    for (let count = 0; count < 3; count++) await issue({ ttl: '1m' });
    const { serial_number } = await issue({ ttl: '30m' });
    await authority.wait(31 * 60_000);
    const tidied = async (wish: object) => {
      await authority.ask('tidy', { safety_buffer: '10m', page_size: 2, ...wish });
      await authority.wait(1000);
      return (await authority.engine.read('tidy-status'))?.data;
    };
    expect(await tidied({ tidy_cert_store: true })).toMatchObject({
      state: 'Finished',
      cert_metadata_deleted_count: 0,
    });
    expect(await tidied({ tidy_cert_metadata: true })).toMatchObject({ cert_metadata_deleted_count: 3 });
    expect(await listed('cert-metadata')).toEqual([serial_number]);
  });
});

it('is listed by pages, as certificates are, behind a number as it was shown', async () => {
  await authority.ask('config/crl', { auto_rebuild: true });
  const serials: string[] = [];
  const beginAlike = (serial: string, at: number): boolean => serial.slice(0, 2) === serials[at + 1]?.slice(0, 2);
  // Keys in the store have other signs between their bytes: it matters where the first ones are the same.
  while (!serials.sort().some(beginAlike)) serials.push((await issue()).serial_number ?? '');
  for (const serial_number of serials) await authority.ask('revoke', { serial_number });
  const after = serials.find(beginAlike) ?? '';
  for (const path of ['certs', 'certs/detailed', 'certs/revoked', 'cert-metadata']) {
    const next = (await listed(path)).find((serial) => serial > after);
    expect([path, ...(await listed(path, { after, limit: 1 }))]).toEqual([path, next]);
  }
});
