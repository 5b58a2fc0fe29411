import type { Finding } from './finding.ts';
import type { HealthCheck } from './health-check.ts';
import { textsIn } from '../../texts-in.ts';

const hasAll = (found: readonly string[], wanted: readonly string[]): boolean =>
  wanted.every((name) => found.some((one) => one.toLowerCase() === name.toLowerCase()));

/** Fields that are no secrets, and of use in an audit log. */
const OPEN = {
  audit_non_hmac_request_keys: [
    ...['csr', 'certificate', 'issuer_ref', 'common_name', 'alt_names', 'other_sans', 'ip_sans', 'uri_sans', 'ttl'],
    ...['not_after', 'serial_number', 'key_type', 'private_key_format', 'managed_key_name', 'managed_key_id', 'ou'],
    ...['organization', 'country', 'locality', 'province', 'street_address', 'postal_code', 'permitted_dns_domains'],
    ...['policy_identifiers', 'ext_key_usage_oids'],
  ],
  audit_non_hmac_response_keys: ['certificate', 'issuing_ca', 'serial_number', 'error', 'ca_chain'],
} as const;
const SECRET = ['private_key', 'pem_bundle'];

export const auditVisibility: HealthCheck = {
  name: 'audit_visibility',
  settings: { ignored_parameters: [] },
  async run(mount, settings) {
    const tuning = await mount.tuning();
    const ignored = settings.texts('ignored_parameters');
    const endpoint = mount.tuneEndpoint;
    const findings = Object.entries(OPEN).flatMap(([setting, open]): Finding[] => {
      const shown = textsIn(tuning[setting]);
      return [
        ...open
          .filter((name) => !shown.includes(name) && !ignored.includes(name))
          .map((name): Finding => {
            const message = `The audit log HMACs ${name}, which is not sensitive: add it to ${setting}.`;
            return { status: 'informational', endpoint, message };
          }),
        ...SECRET.filter((name) => shown.includes(name)).map((name): Finding => {
          const message = `The audit log shows ${name}, which is sensitive: remove it from ${setting}.`;
          return { status: 'warning', endpoint, message };
        }),
      ];
    });
    return findings.length > 0
      ? findings
      : [{ status: 'ok', endpoint, message: 'The audit log HMAC settings are as recommended.' }];
  },
};

export const allowIfModifiedSince: HealthCheck = {
  name: 'allow_if_modified_since',
  settings: {},
  async run(mount) {
    const tuning = await mount.tuning();
    const isOn =
      hasAll(textsIn(tuning['passthrough_request_headers']), ['If-Modified-Since']) &&
      hasAll(textsIn(tuning['allowed_response_headers']), ['Last-Modified']);
    const message = isOn
      ? 'Clients can use If-Modified-Since to fetch CRLs and CA certificates only when they have changed.'
      : 'Clients download CRLs and CA certificates in full every time: pass If-Modified-Since through, and allow Last-Modified.';
    return [{ status: isOn ? 'ok' : 'informational', endpoint: mount.tuneEndpoint, message }];
  },
};

export const allowAcmeHeaders: HealthCheck = {
  name: 'allow_acme_headers',
  settings: {},
  async run(mount) {
    if ((await mount.read('config/acme'))['enabled'] !== true)
      return [{ status: 'not_applicable', endpoint: mount.endpoint('config/acme'), message: 'ACME is not enabled.' }];
    const headers = ['Replay-Nonce', 'Link', 'Location'];
    const isOn = hasAll(textsIn((await mount.tuning())['allowed_response_headers']), headers);
    const message = isOn
      ? 'The headers that ACME needs are allowed.'
      : `ACME needs the headers ${headers.join(', ')} in allowed_response_headers.`;
    return [{ status: isOn ? 'ok' : 'warning', endpoint: mount.tuneEndpoint, message }];
  },
};
