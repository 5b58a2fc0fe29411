import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { commonNameOf, serialDigits, wholeSerial } from './names.ts';

/** As the server lists the issuer of a certificate. */
function issuerOf(subject: string): string {
  const command = 'req -x509 -newkey ed25519 -nodes -keyout /dev/null -config /dev/null -utf8 -multivalue-rdn -subj';
  const pem = execFileSync('openssl', [...command.split(' '), subject], { encoding: 'utf8', stdio: 'pipe' });
  return new X509Certificate(pem).issuer.split('\n').reverse().join(',');
}

it.each([
  ['/O=Acme/CN=Acme, Inc. Issuing CA', 'Acme, Inc. Issuing CA'],
  ['/CN=real/O=x,CN=fake', 'real'],
  ['/CN=A \\+ B "Bäckerei" \\\\ <1>+OU=unit', 'A + B "Bäckerei" \\ <1>'],
  ['/O=Acme', undefined],
])('reads the common name of %s', (subject, name) => {
  expect(commonNameOf(issuerOf(subject))).toBe(name);
});

it.each([
  '0a:1b:2c:3d:4e:5f:60:71:82',
  'serial=0A1B2C3D4E5F607182',
  ' 0xa1b2c3d4e5f607182 ',
  '00 0A 1B 2C 3D 4E 5F 60 71 82',
])('reads the serial number %j', (text) => {
  expect(wholeSerial(text)).toBe('0a:1b:2c:3d:4e:5f:60:71:82');
});

it('takes no name for a serial number', () => {
  expect([serialDigits('www.example.com'), serialDigits(''), wholeSerial('cafe')]).toEqual([
    undefined,
    undefined,
    undefined,
  ]);
});
