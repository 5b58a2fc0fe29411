import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { rootCertificates } from 'node:tls';
import { constraintsOf, factsOf } from './certificate.ts';

const commonName = (text: string): string => /(?:^|\n)CN=(.*)/.exec(text)?.[1] ?? '';

it('reads real certificates as another reader does', () => {
  expect(rootCertificates.length).toBeGreaterThan(50);
  for (const pem of rootCertificates) {
    const judge = new X509Certificate(pem);
    const { name, issuer, fromMs, toMs } = factsOf(pem);
    expect([new Date(fromMs), new Date(toMs)]).toEqual([judge.validFromDate, judge.validToDate]);
    expect([name, issuer]).toEqual([commonName(judge.subject), commonName(judge.issuer)]);
  }
});

it.each(['', 'AAAA', 'MIIBIjANBgkqhkiG9w0BAQEFAAOC', '%%'])('refuses %j', (text) => {
  expect(() => factsOf(text)).toThrow();
});

function authority(constraints: string): string {
  const extensions = ['basicConstraints=CA:true,pathlen:0', 'subjectAltName=IP:10.0.0.1,DNS:ca.example', constraints];
  const command = 'req -x509 -newkey ed25519 -nodes -keyout /dev/null -config /dev/null -subj /O=x'.split(' ');
  const args = [...command, ...extensions.flatMap((each) => ['-addext', each])];
  return execFileSync('openssl', args, { encoding: 'utf8', stdio: 'pipe' });
}

it('reads alternative names and constraints', () => {
  const pem = authority(
    'nameConstraints=permitted;DNS:a.example,permitted;IP:10.0.0.0/255.0.0.0,excluded;IP:fd00::/ff00::',
  );
  expect(factsOf(pem).name).toBe('ca.example');
  expect(constraintsOf(pem)).toEqual({
    names: {
      permitted_dns_domains: ['a.example'],
      permitted_ip_ranges: ['10.0.0.0/8'],
      excluded_ip_ranges: ['fd00::/8'],
    },
    pathLength: 0,
    hasOthers: false,
  });
});

it.each(['IP:10.0.0.0/255.0.255.0', 'RID:1.2.3'])('reports the constraint %s, which no field can express', (name) => {
  expect(constraintsOf(authority(`nameConstraints=permitted;${name}`)).hasOthers).toBe(true);
});
