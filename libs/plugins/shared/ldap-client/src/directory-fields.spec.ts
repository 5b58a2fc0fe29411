import { readFileSync } from 'node:fs';
import { TestAuthority } from '@coffer/testing/databases';
import { describeDirectory, directorySettings } from './directory-fields.ts';
import type { DirectorySettings } from './directory-fields.ts';

type Sent = Parameters<typeof directorySettings>[0];

const settings = (sent: Partial<Sent>, before?: DirectorySettings): DirectorySettings =>
  directorySettings(sent as Sent, before);

describe('how an operator says where a directory is', () => {
  it('changes what was sent, and shows no secret', () => {
    const before = settings({ url: 'ldap://a', binddn: 'cn=x', bindpass: 'pw' });
    const after = settings({ connection_timeout: 5 }, before);
    expect(after).toEqual({ ...before, connectionTimeoutSeconds: 5 });
    expect(JSON.stringify(describeDirectory(after))).not.toContain('pw');
  });

  it('refuses what cannot be used', () => {
    const bad: readonly (readonly [Partial<Sent>, string])[] = [
      [{ certificate: 'words' }, 'failed to parse server tls cert: failed to decode PEM block'],
      [{ certificate: '-----BEGIN CERTIFICATE-----\nx\n-----END CERTIFICATE-----' }, 'failed to parse server tls cert'],
      [{ client_tls_cert: 'x' }, 'both client_tls_cert and client_tls_key must be set'],
      [{ client_tls_cert: 'x', client_tls_key: 'y' }, 'failed to parse client X509 key pair'],
      [{ tls_min_version: 'tls99' }, "invalid 'tls_min_version'"],
      [{ tls_max_version: '' }, "invalid 'tls_max_version'"],
      [{ tls_min_version: 'tls13' }, "'tls_max_version' must be greater than or equal to 'tls_min_version'"],
    ];
    for (const [sent, text] of bad) expect(() => settings(sent)).toThrow(text);
  });

  it('takes the key of a certificate, and no other one', async () => {
    const authority = await TestAuthority.create();
    const [one, other] = [await authority.issue('one'), await authority.issue('other')];
    const text = (file: string): string => readFileSync(file, 'utf8');
    const cert = { client_tls_cert: text(one.certFile) };
    expect(settings({ ...cert, client_tls_key: text(one.keyFile) }).clientKey).toContain('PRIVATE KEY');
    expect(() => settings({ ...cert, client_tls_key: text(other.keyFile) })).toThrow('client X509 key pair');
    authority.remove();
  });

  it('sends a stored password to no other server, and to none that is judged less', () => {
    const before = settings({ url: 'ldap://a,ldap://b', bindpass: 'pw', starttls: true });
    const elsewhere: readonly Partial<Sent>[] = [
      { url: 'ldap://c' },
      { url: 'ldap://a, ldap://c' },
      { starttls: false },
      { insecure_tls: true },
      { tls_min_version: 'tls10' },
    ];
    for (const sent of elsewhere) {
      expect(() => settings(sent, before)).toThrow('bindpass must be sent again when');
      expect(settings({ ...sent, bindpass: 'pw' }, before).bindPassword).toBe('pw');
    }
    expect(settings({ url: 'ldap://b' }, before).bindPassword).toBe('pw');
    expect(settings({ url: 'ldap://c' }, settings({})).url).toBe('ldap://c');
  });
});
