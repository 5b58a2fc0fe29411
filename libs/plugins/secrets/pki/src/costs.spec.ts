import { jest } from '@jest/globals';
import { der } from '@coffer/kernel';
import { certify } from '@coffer/testing/certificates';
import { pemOf } from '@coffer/x509';
import { TestAuthority, csrOf } from './issuers/authority.fixture.ts';
import { revocations } from './inventory/certificate-store.ts';
import { writeCalendar } from './inventory/icalendar.ts';
import { issuers } from './issuers/issuers.ts';

let authority: TestAuthority;
beforeEach(async () => {
  authority = await TestAuthority.open();
});
afterEach(() => {
  jest.restoreAllMocks();
  return authority.engine.close();
});

const ask: TestAuthority['ask'] = (path, sent) => authority.ask(path, sent);

describe('what would hold up a node', () => {
  it('is no chain', async () => {
    await expect(ask('issuer/top', { manual_chain: Array(11).fill('top') })).rejects.toThrow(
      'manual_chain: expected at most 10',
    );
  });

  it.each([
    [{ serialNumber: '01'.repeat(65) }, 'a serial number of more than'],
    [{ extensions: [['1.2.3', der.octets(Buffer.alloc(70_000))] as const] }, 'expected 65536 at most'],
  ])('is no issuer (%#)', async (options, why) => {
    const { certPem } = await certify('CN=Other', { authority: true, ...options });
    await expect(ask('issuers/import/cert', { pem_bundle: certPem })).rejects.toThrow(why);
  });

  it('is no request', async () => {
    const names = der.sequence(Buffer.from('a4023000'.repeat(101), 'hex')).toString('hex');
    await expect(ask('sign/any', { csr: csrOf('/CN=a', `subjectAltName=DER:${names}`) })).rejects.toThrow(
      'directory names',
    );
    const long = pemOf('CERTIFICATE REQUEST', Buffer.alloc(70_000).toString('base64'));
    await expect(ask('sign/any', { csr: long })).rejects.toThrow('expected 65536 at most');
  });

  it('is no line of a calendar', () => {
    const event = { id: 'a', atMs: 0, summary: 'a'.repeat(60_000), description: 'b'.repeat(60_000) };
    expect(writeCalendar('c', [event], 0).length).toBeLessThan(3000);
  });
});

describe('listings of the store', () => {
  it('grow no faster than the issuers of one authority in a bundle', async () => {
    const first = await certify('CN=Other', { authority: true });
    const more = Array.from({ length: 19 }, () => certify('CN=Other', { authority: true, keys: first.keys }));
    const pems = [first, ...(await Promise.all(more))].map(({ certPem }) => certPem);
    const listed = jest.spyOn(revocations, 'list');
    await ask('issuers/import/bundle', { pem_bundle: first.keyPem + '\n' + pems.join('') });
    expect(listed.mock.calls.length).toBeLessThan(200);
  });

  it('are few for a directory of ACME that names many issuers', async () => {
    await ask('config/cluster', { path: 'http://ca.example/v1/pki' });
    await ask('config/acme', { enabled: true, allowed_issuers: Array(200).fill('top') });
    const listed = jest.spyOn(issuers, 'list');
    expect((await authority.engine.read('acme/directory'))?.raw?.status).toBe(200);
    expect(listed.mock.calls.length).toBeLessThan(5);
  });

  it('are none for a certificate, whose chain comes from memory', async () => {
    const listed = jest.spyOn(issuers, 'list');
    await ask('issue/any', { common_name: 'a.example' });
    expect(listed).not.toHaveBeenCalled();
  });
});
