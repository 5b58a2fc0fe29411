import { execFileSync } from 'node:child_process';
import { certify, revocationList } from '@coffer/testing/certificates';
import { readRequest } from './certificate-request.ts';
import { readCertificate } from './certificate.ts';
import { certificatesOf } from './pem.ts';
import { readRevocationList } from './revocation-list.ts';
import { X509Error } from './x509-error.ts';

const openssl = (...args: readonly string[]): Buffer => execFileSync('openssl', args, { stdio: 'pipe' });

const changedAt = (der: Uint8Array, at: number): Uint8Array =>
  Uint8Array.from(der, (byte, index) => (index === at ? byte ^ 0xff : byte));

describe('readCertificate', () => {
  it('reads the names of a certificate', async () => {
    const { der, serialNumber } = await certify('CN=first+OU=sales,OU=north,CN=last', {
      names: [
        { type: 'dns', value: 'a.example' },
        { type: 'email', value: 'x@a.example' },
        { type: 'url', value: 'spiffe://a/x' },
      ],
    });
    const certificate = readCertificate(der);
    expect(certificate.serialNumber).toBe(BigInt(`0x${serialNumber}`).toString());
    expect(certificate.subject).toMatchObject({
      commonName: 'last',
      organizationalUnits: ['sales', 'north'],
      dnsNames: ['a.example'],
      emails: ['x@a.example'],
      uris: ['spiffe://a/x'],
    });
  });

  it('remembers a signature check only for the key that it was made with', async () => {
    const certificate = readCertificate((await certify('CN=a')).der);
    const other = readCertificate((await certify('CN=a')).der);
    const keys = [other, certificate, other, certificate].map(({ publicKey }) => publicKey);
    expect(keys.map((key) => certificate.isSignedBy(key))).toEqual([false, true, false, true]);
    expect(other.isSignedBy(certificate.publicKey)).toBe(false);
  });

  it('refuses an extension that is there twice', async () => {
    const twice = ['1.2.3.4', Buffer.from([5, 0])] as const;
    const { der } = await certify('CN=a', { extensions: [twice, twice] });
    expect(() => readCertificate(der)).toThrow('the extension 1.2.3.4 twice');
  });

  it('refuses a key that brings a curve of its own', () => {
    const curve = ['-pkeyopt', 'ec_paramgen_curve:P-256', '-pkeyopt', 'ec_param_enc:explicit'];
    const pem = openssl('req', '-x509', '-newkey', 'ec', ...curve, '-nodes', '-subj', '/CN=a', '-keyout', '/dev/null');
    expect(() => certificatesOf(pem.toString())).toThrow('explicit curve parameters');
  });

  it('refuses names that hold what ends a text elsewhere', async () => {
    const names = Buffer.from([0x30, 5, 0x82, 3, 0x61, 0, 0x62]);
    const { der } = await certify('CN=a', { extensions: [['2.5.29.17', names]] });
    expect(() => readCertificate(der)).toThrow('non-ASCII');
  });

  it('refuses whatever is cut short or changed, and throws nothing else', async () => {
    const { der } = await certify('CN=a', { names: [{ type: 'dns', value: 'a.example' }] });
    for (let at = 0; at < der.length; at += 3) {
      expect(() => readCertificate(der.subarray(0, at))).toThrow(X509Error);
      try {
        expect(readCertificate(changedAt(der, at)).isSignedBy(readCertificate(der).publicKey)).toBe(false);
      } catch (error) {
        expect(error).toBeInstanceOf(X509Error);
      }
    }
  });
});

describe('readRevocationList', () => {
  it('reads who was taken back, in PEM and DER, and who has signed that', async () => {
    const authority = await certify('CN=root', { authority: true });
    const [one, two] = await Promise.all(['CN=1', 'CN=2'].map((name) => certify(name, { issuer: authority })));
    if (!one || !two) throw new Error('both were made');
    const pem = await revocationList(authority, [one]);
    const der = execFileSync('openssl', ['crl', '-outform', 'DER'], { input: pem });
    const list = readRevocationList(Buffer.from(pem));
    expect(readRevocationList(der).serialNumbers).toEqual(list.serialNumbers);
    const [root, revoked] = [authority, one].map((certified) => readCertificate(certified.der));
    expect(list.serialNumbers).toEqual([revoked?.serialNumber]);
    expect(list.issuerName).toBe(revoked?.issuerName);
    expect([root, revoked].map((certificate) => certificate && list.isSignedBy(certificate))).toEqual([true, false]);
  });

  it.each(['words', '', '-----BEGIN X509 CRL-----\nAAAA\n-----END X509 CRL-----'])('refuses %j', (text) => {
    expect(() => readRevocationList(Buffer.from(text))).toThrow(X509Error);
  });

  it('refuses whatever is cut short or changed, and throws nothing else', async () => {
    const authority = await certify('CN=root', { authority: true });
    const pem = await revocationList(authority, [await certify('CN=1', { issuer: authority })]);
    const der = execFileSync('openssl', ['crl', '-outform', 'DER'], { input: pem });
    const root = readCertificate(authority.der);
    for (let at = 0; at < der.length; at++) {
      expect(() => readRevocationList(der.subarray(0, at))).toThrow(X509Error);
      try {
        expect(readRevocationList(changedAt(der, at)).isSignedBy(root)).toBe(false);
      } catch (error) {
        expect(error).toBeInstanceOf(X509Error);
      }
    }
  });
});

describe('readRequest', () => {
  it('refuses whatever is cut short or changed, and throws nothing else', () => {
    const names = ['-addext', 'subjectAltName=DNS:a.example,IP:10.0.0.1', '-addext', 'basicConstraints=CA:FALSE'];
    const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', '/dev/null'];
    const der = openssl('req', '-new', ...key, '-subj', '/CN=a.example', ...names, '-outform', 'DER');
    expect(readRequest(der).subject.dnsNames).toEqual(['a.example']);
    for (let at = 0; at < der.length; at++) {
      expect(() => readRequest(der.subarray(0, at))).toThrow(X509Error);
      expect(() => readRequest(changedAt(der, at))).toThrow(X509Error);
    }
  });
});
