import { returns, schema } from '@coffer/sdk';

const issuer_id = schema.string('ID of the issuer.');

const issuer_name = schema.string('Name of the issuer.');

const key_id = schema.string('ID of the key.');

const key_name = schema.string('Name of the key.');

const serial_number = schema.string('Serial number, in hex with colons.');

const certificate = schema.string('The certificate, in PEM.');

const authority_key_id = schema.string("Key identifier of the certificate's issuer.");

export const rawCertificateResponse = returns.raw('application/pkix-cert', 'application/pem-certificate-chain');

export const rawCrlResponse = returns.raw('application/pkix-crl', 'application/x-pem-file');

export const ocspResponse = returns.raw('application/ocsp-response');

const revocationShape = {
  revocation_time: schema.int('Unix time of the revocation; 0 for none.'),
  revocation_time_rfc3339: schema.string('The same in RFC 3339; empty for none.'),
};

const privateKeyShape = {
  private_key: schema.string('The private key, if the request generated and exported one.').optional(),
  private_key_type: schema.string('Type of that key.').optional(),
};

export const formattedShape = {
  certificate: schema.string('The certificate, in the requested format.'),
  issuing_ca: schema.string('Certificate of the issuer.').optional(),
  ca_chain: schema.strings('Certificates of the CA chain.').optional(),
  ...privateKeyShape,
};

const signedShape = {
  ...formattedShape,
  serial_number,
  expiration: schema.int('Unix time at which the certificate expires.'),
};

export const issuedResponse = returns.data({
  ...signedShape,
  authority_key_id,
  not_before: schema.int('Unix time from which the certificate is valid.'),
});

export const intermediateResponse = returns.data(signedShape);

export const rootResponse = returns.data({ ...signedShape, issuer_id, issuer_name, key_id, key_name });

export const selfIssuedResponse = returns.data({
  certificate,
  issuing_ca: schema.string('Certificate of the issuer, in PEM.'),
});

export const csrResponse = returns.data({
  csr: schema.string('The certificate signing request.'),
  key_id,
  ...privateKeyShape,
});

export const bundleResponse = returns.data({
  mapping: schema.keyValues('ID of the key of each issuer; empty for none.'),
  imported_keys: schema.strings('IDs of new keys.').nullable(),
  imported_issuers: schema.strings('IDs of new issuers.').nullable(),
  existing_keys: schema.strings('IDs of keys that the mount had.').nullable(),
  existing_issuers: schema.strings('IDs of issuers that the mount had.').nullable(),
});

export const keyIdResponse = returns.data({ key_id });

export const issuerIdResponse = returns.data({ issuer_id });

export const issuersResponse = returns.keyInfo({
  issuer_name,
  is_default: schema.bool('Whether it is the default issuer.'),
  serial_number,
  key_id,
});

const publicIssuerShape = {
  issuer_id,
  issuer_name,
  certificate,
  ca_chain: schema.strings('Its certificate chain, in PEM.'),
};

export const publicIssuerResponse = returns.data(publicIssuerShape);

const urlsShape = {
  issuing_certificates: schema.strings("URLs of the issuer's certificate.").nullable(),
  crl_distribution_points: schema.strings('URLs of the CRL.').nullable(),
  delta_crl_distribution_points: schema.strings('URLs of the delta CRL.').nullable(),
  ocsp_servers: schema.strings('URLs of OCSP responders.').nullable(),
};

export const issuerResponse = returns.data({
  ...publicIssuerShape,
  key_id,
  manual_chain: schema.strings('IDs of the issuers in a chain that was set manually.').nullable(),
  leaf_not_after_behavior: schema.string('What happens to a certificate that would outlive the issuer.'),
  usage: schema.string('Allowed usages, comma-separated.'),
  revocation_signature_algorithm: schema.string('Algorithm that signs its CRLs.'),
  revoked: schema.bool('Whether the issuer is revoked.'),
  ...schema.partial(revocationShape),
  revoked_in_chain: schema
    .string('Serial number of a revoked CA certificate, its own or one above it, that stops it from issuing.')
    .optional(),
  ...schema.partial(urlsShape),
  enable_aia_url_templating: schema.bool('Whether its URLs are templates.'),
  disable_critical_extension_checks: schema
    .bool('Whether issuance ignores critical extensions of the chain.')
    .optional(),
  disable_path_length_checks: schema.bool('Whether it ignores path lengths.').optional(),
  disable_name_checks: schema.bool('Whether it ignores mismatched names.').optional(),
  disable_name_constraint_checks: schema.bool('Whether it ignores name constraints.').optional(),
});

export const defaultIssuerResponse = returns.data({
  default: schema.string('ID of the default issuer.'),
  default_follows_latest_issuer: schema.bool('Whether a new issuer becomes the default.'),
});

export const keysResponse = returns.keyInfo({
  key_name,
  is_default: schema.bool('Whether it is the default key.'),
});

export const keyResponse = returns.data({
  key_id,
  key_name,
  key_type: schema.string('Type of the key.'),
  private_key: privateKeyShape.private_key,
  subject_key_id: schema.string('Its key identifier. Only a read returns it.').optional(),
  managed_key_id: schema.string('ID of the managed key.').optional(),
  managed_key_name: schema.string('Name of the managed key.').optional(),
});

export const defaultKeyResponse = returns.data({
  default: schema.string('ID of the default key.'),
});

export const urlsResponse = returns.data({
  ...urlsShape,
  enable_templating: schema.bool('Whether the URLs are templates.'),
});

export const clusterResponse = returns.data({
  path: schema.string('URL of this mount.'),
  aia_path: schema.string('URL of this mount for AIA and CRL addresses.'),
});

export const overviewShape = {
  common_name: schema.string('Common name of the subject.'),
  issuer: schema.string('Distinguished name of the issuer.'),
  key_type: schema.string('Type of the key.'),
  key_bits: schema.int('Size of the key.'),
  not_before: schema.string('Start of validity (RFC 3339).'),
  not_after: schema.string('End of validity (RFC 3339).'),
  dns_names: schema.strings('The first DNS names.').nullable(),
  is_ca: schema.bool('Whether it is the certificate of a CA.'),
};

export const overviewsResponse = returns.keyInfo(overviewShape);

export const storedResponse = returns.data({
  certificate: schema.string('The certificate, chain or CRL, in PEM.'),
  ca_chain: schema.string('The chain, for `cert/ca_chain`.').optional(),
  authority_key_id: authority_key_id.optional(),
  issuer_id: issuer_id.optional(),
  ...revocationShape,
});

export const metadataResponse = returns.data({
  cert_metadata: schema.string('The metadata, in base64.'),
  expiration: schema.string('When the certificate expires (RFC 3339).'),
  issuer_id,
  role: schema.string('The role that issued it.'),
  serial_number,
});

export const calendarResponse = returns.data({
  enabled: schema.bool('Whether the calendar is served.'),
});

export const calendarPasswordResponse = returns.data({
  password: schema.string('Password of the calendar. It is returned only once.'),
});

export const crlResponse = returns.data({
  crl: schema.string('The certificate revocation list.'),
});

export const rotatedResponse = returns.data({
  success: schema.bool('Always true.'),
});

export const revokedResponse = returns.data(
  {
    state: schema.string('Always `revoked`.'),
    ...revocationShape,
  },
  { optional: true },
);
