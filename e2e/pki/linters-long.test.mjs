/** The long form of `linters.test.mjs`: all that the tests of the pki engine have it sign. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { it } from 'node:test';
import { der, extensions } from '../../libs/formats/x509/dist/index.js';
import { RUNS, keptIn, runKeeping } from './all-signed.mjs';
import { pkilint, zlint } from './linters.mjs';

const hasUsages = ({ bytes }, ...names) => bytes.includes(extensions.keyUsage(names));
const isBy = ({ by }, pattern) => by.every((name) => pattern.test(name));
const hostIn = ({ detail }) => /"(.*)"$/.exec(detail)[1];

/** Tests that leave out every name: pki/01, 11 and 13, the contract of engines, and two specs. */
const NAMELESS = /^conformance$|as every engine|without a name of their own$|may be none where the role needs none/;
const INCONSISTENT = 'e_key_usage_and_extended_key_usage_inconsistent';

/** Errors that Vault's defaults demand, or that a test asked for. An entry excuses its rules only `where` it says. */
const EXCUSED = [
  {
    why: "Vault's default key_usage names more than any one key can do; by ACME the engine leaves those out",
    rules: [
      ...['ec', 'rsa', 'edwards_curve', 'mldsa'].map((kind) => `pkix.key_usage_value_prohibited_for_${kind}`),
      ...['e_ecdsa_allowed_ku', 'e_rsa_allowed_ku_ee', INCONSISTENT],
    ],
    where: (found) =>
      hasUsages(found, 'DigitalSignature', 'KeyEncipherment', 'KeyAgreement') && isBy(found, /^(?!acme)/),
  },
  {
    why: 'Vault repeats a common name such as "Top" or "1.5" as the name of a host',
    rules: ['pkix.invalid_domain_name_syntax'],
    where: (found) =>
      /^([a-z0-9]+|1\.5)$/i.test(hostIn(found)) &&
      new X509Certificate(found.bytes).subject?.split('\n').includes(`CN=${hostIn(found)}`),
  },
  {
    why: 'tests ask for a wildcard, which RFC 5280 does not know, and for a blank without enforce_hostnames',
    rules: ['pkix.invalid_domain_name_syntax'],
    where: (found) => ['*.example.com', 'a b.example.com'].includes(hostIn(found)),
  },
  {
    why: 'the contract of engines sends any value as alt_names to a role that allows any name',
    rules: ['pkix.invalid_domain_name_syntax'],
    where: (found) => ['text', 'a', '1', '7', '1.5'].includes(hostIn(found)) && isBy(found, /as every engine/),
  },
  {
    why: 'pkilint does not know the scheme of SPIFFE',
    rules: ['pkix.invalid_uri_syntax'],
    where: ({ detail }) => /"spiffe:\/\/[a-z.]+\/[a-z]+"$/.test(detail),
  },
  {
    why: 'a spec asks for the trust domain "x"',
    rules: ['e_ext_san_uri_host_not_fqdn_or_ip'],
    where: ({ bytes }) => bytes.includes('spiffe://x/'),
  },
  {
    why: 'these tests ask for a root without a name, and Vault makes it with a warning',
    rules: ['pkix.name_empty', 'e_ca_subject_field_empty', 'e_issuer_field_empty'],
    where: (found) => isBy(found, NAMELESS) && !found.bytes.includes(der.objectId('2.5.4.3')),
  },
  {
    why: 'they ask for no name at all, which Vault allows for roots, sign-verbatim and require_cn=false',
    rules: ['e_subject_empty_without_san'],
    where: (found) => isBy(found, NAMELESS),
  },
  {
    why: 'Vault writes several organizations into one part of the name, as pki/11 has recorded',
    rules: ['pkix.rdn_contains_duplicate_attribute_types'],
    where: ({ bytes, detail }) => bytes.includes('Org B') && detail.endsWith('"2.5.4.10"'),
  },
  {
    why: 'and several organizational units, as pki/42 has recorded',
    rules: ['pkix.rdn_contains_duplicate_attribute_types'],
    where: (found) => isBy(found, /^conformance$/) && found.detail.endsWith('"2.5.4.11"'),
  },
  {
    why: 'pki/42 and a spec ask for a trailing dot and a wildcard inside a label, which Vault signs',
    rules: ['pkix.invalid_domain_name_syntax', 'e_rfc_dnsname_empty_label', 'e_san_wildcard_not_first'],
    where: ({ bytes }) => /DNS:(w\*b\.example|a\.example\.com\.(,|$))/.test(new X509Certificate(bytes).subjectAltName),
  },
  {
    why: 'pki/42 asks for a URI without a scheme',
    rules: [
      'pkix.invalid_uri_syntax',
      'e_ext_san_uri_format_invalid',
      'e_ext_san_uri_host_not_fqdn_or_ip',
      'e_ext_san_uri_relative',
    ],
    where: ({ bytes }) => bytes.includes('uri.test.domain'),
  },
  {
    why: 'pki/41 and a spec ask for URI constraints with a scheme, which get a warning',
    rules: ['pkix.invalid_uri_syntax'],
    where: ({ detail }) => /nameConstraints.*"(https|ftp):\/\/(a\.test|example\.com)"$/.test(detail),
  },
  {
    why: 'pki/42 asks for an other name with the OID 1.2.3, which pkilint takes for too short',
    rules: ['itu.invalid_asn1_syntax'],
    where: (found) => isBy(found, /^conformance$/) && /SubjectAltName.*minimum of 3 arcs$/.test(found.detail),
  },
  {
    why: 'pki/11 asks for an elliptic key that enciphers data and signs code',
    rules: ['pkix.key_usage_value_prohibited_for_ec', 'e_ecdsa_allowed_ku', INCONSISTENT],
    where: (found) => hasUsages(found, 'ContentCommitment', 'DataEncipherment'),
  },
  {
    why: 'pki/11 asks for time stamps beside other purposes, which RFC 3161 forbids, critical or not',
    rules: ['pkix.extended_key_usage_extension_with_timestamping_not_critical'],
    where: ({ bytes }) => new X509Certificate(bytes).keyUsage.length > 1,
  },
  {
    why: 'a spec asks for an identifier with a number of 128 bits (X.667), which neither linter reads',
    rules: ['itu.invalid_asn1_syntax', 'unreadable'],
    where: ({ bytes }) => bytes.includes(der.objectId('2.25.329800735698586629295641978511506172918')),
  },
  {
    why: 'the engine signs these broken requests, reads the result and refuses it: nobody gets the certificate',
    rules: [
      ...['itu.invalid_asn1_syntax', 'e_ext_key_usage_without_bits', 'e_incorrect_ku_encoding'],
      ...['e_key_usage_incorrect_length', 'pkix.name_constraints_no_subtrees', 'e_name_constraint_empty'],
      ...['pkix.certificate_name_constraints_extension_not_critical', 'e_ext_name_constraints_not_critical'],
    ],
    where: (found) => isBy(found, /is refused with an extension that nobody can read$/),
  },
  {
    why: 'the same with renewals by EST that ask to sign lists or answers of OCSP',
    rules: [INCONSISTENT],
    where: (found) => isBy(found, /^est$/) && /\[CRLSign\]|ExtKeyUsage ocspSigning$/.test(found.detail),
  },
];

/** Writes one of each shape into the folder. @returns by the name of its file: its bytes, and all that signed such a one */
function oneOfEachShape(all, folder) {
  const shapes = [...Map.groupBy(all, ({ shape }) => shape).values()];
  return new Map(
    shapes.map((alike, index) => {
      const [{ kind, pem, bytes }] = alike;
      const file = `${kind}-${index}.pem`;
      writeFileSync(join(folder, file), pem);
      return [file, { bytes, by: [...new Set(alike.map(({ by }) => by))] }];
    }),
  );
}

const wanted = process.env.COFFER_LINT_ALL;
const skip = wanted ? false : 'the long form: COFFER_LINT_ALL names a folder for the certificates';

it('leaves pkilint and zlint no error in all that the tests have it sign', { skip }, (test) => {
  mkdirSync(wanted, { recursive: true });
  const folder = mkdtempSync(resolve(wanted, 'run-'));
  const all = Object.keys(RUNS).flatMap((by) => {
    mkdirSync(join(folder, by));
    runKeeping(by, join(folder, by));
    const kept = keptIn(join(folder, by));
    const lists = kept.filter(({ kind }) => kind === 'crl').length;
    assert.ok(lists > 0 && kept.length > lists, `${by}: expected certificates and lists`);
    test.diagnostic(`${by}: ${kept.length - lists} certificates, ${lists} lists`);
    return kept;
  });
  const judged = join(folder, 'judged');
  mkdirSync(judged);
  const files = oneOfEachShape(all, judged);
  test.diagnostic(`${all.length} collected, ${files.size} judged, in ${judged}`);

  const findings = [...pkilint(judged), ...zlint(judged)];
  for (const [rule, { length }] of Map.groupBy(findings, (one) => `${one.isError ? 'error' : 'warning'} ${one.rule}`))
    test.diagnostic(`${rule}: ${length}`);
  const unused = new Set(EXCUSED.flatMap(({ why, rules }) => rules.map((rule) => `${rule}: ${why}`)));
  const faults = [];
  for (const error of findings.filter(({ isError }) => isError)) {
    const found = { ...error, ...files.get(error.file) };
    const excuse = EXCUSED.find(({ rules, where }) => rules.includes(error.rule) && where(found));
    if (excuse) unused.delete(`${error.rule}: ${excuse.why}`);
    else faults.push(`${error.file}, signed for ${found.by[0]}: ${error.rule} ${error.detail}`);
  }
  assert.deepEqual({ faults, excusesForNothing: [...unused] }, { faults: [], excusesForNothing: [] });
});
