import { commonNameOf, serialDigits, wholeSerial } from './names.ts';

// These are the issuers of certificates that OpenSSL wrote, as the server lists them.
it.each([
  ['CN=Acme\\, Inc. Issuing CA,O=Acme', 'Acme, Inc. Issuing CA'],
  ['O=x\\,CN=fake,CN=real', 'real'],
  ['OU=unit + CN=A \\+ B \\"Bäckerei\\" \\\\ \\<1\\>', 'A + B "Bäckerei" \\ <1>'],
  ['O=Acme', undefined],
])('reads the common name of %s', (issuer, name) => {
  expect(commonNameOf(issuer)).toBe(name);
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
