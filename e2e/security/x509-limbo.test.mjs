/**
 * The cases of x509-limbo (github.com/C2SP/x509-limbo), by which implementations of certificate chains compare
 * themselves. COFFER_LIMBO names its limbo.json.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { X509Error, certificatesOf, findChains } from '../../libs/formats/x509/dist/index.js';

const file = process.env.COFFER_LIMBO;

/** Cases that fail elsewhere and pass here, and why. */
const LENIENT = {
  'names of hosts: clients have none that could be compared': [
    /^webpki::(cn|san)::/,
    /^rfc5280::san::(underscore-dns|ip-in-dns|noncritical-with-empty-subject)/,
    /^rfc5280::ca-as-leaf-wrong-san/,
    /^bettertls::/,
    /^online::/,
  ],
  'identifiers of keys: many private authorities leave them out, and nothing is found by them here': [
    /^(rfc5280|webpki)::(aki|ski)::/,
  ],
  'forms that private authorities do not keep to, and that prove nothing': [
    /^rfc5280::serial::/,
    /^rfc5280::(root-non-critical-basic-constraints|leaf-ku-keycertsign)/,
    /^rfc5280::nc::(permitted-dns-match-noncritical|invalid-dnsname-leading-period|not-allowed-in-ee)/,
    /^rfc5280::pc::ica-noncritical-pc/,
    /^webpki::(v1-cert|ee-basicconstraints-ca|ca-as-leaf|malformed-aia|eku::|forbidden-rsa.*not-divisible)/,
  ],
  'no other limit of length than our own': [/^pathlen::max-chain-depth/],
  'many names, but fewer than we take': [/^pathological::nc-dos-3/],
};

const reasonFor = (id) =>
  Object.entries(LENIENT).find(([, patterns]) => patterns.some((pattern) => pattern.test(id)))?.[0];

/** @returns {boolean} whether there is a chain */
function isAccepted({ peer_certificate, untrusted_intermediates, trusted_certs, ...testcase }) {
  const read = (pem) => {
    try {
      return certificatesOf(pem);
    } catch (error) {
      if (error instanceof X509Error) return [];
      throw error;
    }
  };
  const [leaf] = read(peer_certificate);
  if (!leaf) return false;
  const { validation_time: time, validation_kind: kind, extended_key_usage: usages } = testcase;
  const usage = usages?.[0] ?? (kind === 'CLIENT' ? 'clientAuth' : 'serverAuth');
  const rules = { nowMs: time ? Date.parse(time) : Date.now(), usage };
  return findChains(leaf, untrusted_intermediates.flatMap(read), trusted_certs.flatMap(read), rules).length > 0;
}

describe('x509-limbo', { skip: file ? false : 'COFFER_LIMBO names no limbo.json' }, () => {
  const cases = file ? JSON.parse(readFileSync(file, 'utf8')).testcases : [];
  // Revocation lists are looked at after the chain, and have specs of their own.
  for (const testcase of cases.filter(({ features }) => !features?.includes('has-crl'))) {
    const { id, expected_result: expected } = testcase;
    it(id, (context) => {
      const accepted = isAccepted(testcase);
      const reason = expected === 'FAILURE' && accepted ? reasonFor(id) : undefined;
      if (reason) context.diagnostic(`accepted: ${reason}`);
      else assert.equal(accepted, expected === 'SUCCESS');
    });
  }
});
