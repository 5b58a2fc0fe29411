import { badRequest, definePath, defineSecretType, field, invalidField, samePaths, trustedMs } from '@coffer/sdk';
import type { Field, PathLookup, RequestContext, ResponseOf } from '@coffer/sdk';
import type { CertificateRequest } from '@coffer/x509';
import { certificates, keepCertificate } from '../inventory/certificate-store.ts';
import { signAndKeep, wantedFor, wantedVerbatim } from './certify.ts';
import type { Wanted } from './certify.ts';
import { formatFields, formatted } from './formats.ts';
import { checkLeafFormat, pkcs12Data, pkcs12Fields } from './pkcs12.ts';
import type { LeafForm } from './pkcs12.ts';
import { chainOf } from '../issuers/issuer-chain.ts';
import { issuers, keyIdOf, signingIssuer } from '../issuers/issuers.ts';
import { makeKey } from '../issuers/keys.ts';
import type { Key } from '../issuers/keys.ts';
import { checkedNote, metadata, metadataField } from '../inventory/metadata.ts';
import { authorizeCsr, verbatimParameters } from '../names/csr-parameters.ts';
import { otherName } from '../names/other-name.ts';
import { serialText, toSerialKey } from '../pki.ts';
import type { Pki } from '../pki.ts';
import { checkCsrKey, readCsr } from './read-csr.ts';
import { requestedConstraints } from './requested-extensions.ts';
import { revoke } from '../revocation/revoke.ts';
import { ANY_ROLE, checkUsageIds, roleFields, roles } from './role.ts';
import type { Role } from './role.ts';
import { subjectFields } from '../names/subject-fields.ts';
import { subjectFor } from '../names/subject.ts';
import type { SentSubject } from '../names/subject.ts';
import { checkUsageNames } from './usages.ts';
import { validityFor, withinIssuer } from './validity.ts';
import type { TimeWish } from './validity.ts';
import { withoutEffect } from './without-effect.ts';
import { issuedCertificate } from '../revocation/issued-certificate.ts';
import { issuedResponse } from '../responses.ts';
import { pathsOfIssuer } from '../issuers/stored-paths.ts';

/** Leases have whole seconds, and end up to so much before their certificates. */
const ENDING_MS = 2000;

/** A lease ends a certificate before its time. */
export const certificateSecret = defineSecretType('certificate', {
  async keep({ serial }: { readonly serial: string }, { replaced, surviving }) {
    const key = toSerialKey(serial);
    const stored = await certificates.get(replaced, key);
    // The revocation of a certificate is repeated with the certificate itself.
    if (!stored || stored.revokedMs > 0) return true;
    if (!(await issuers.has(surviving, stored.issuerId))) return false;
    keepCertificate(surviving, key, stored);
    return true;
  },
  revoke: async (pki: Pki, { serial }: { readonly serial: string }, { view, offLoop, nowMs }) => {
    const stored = await certificates.get(view, toSerialKey(serial));
    // The lease ends when the certificate does: nobody takes it any more, and tidying may have removed it.
    if (!stored || stored.notAfterMs <= trustedMs(pki.mount.clock) + ENDING_MS) return;
    await revoke(pki, view, offLoop, serial, nowMs);
  },
});

export const timeFields = {
  ttl: field.duration('Requested TTL of the certificate.'),
  not_after: field.string('Expiry time in RFC 3339 format, instead of ttl.', { alsoLimitedBy: 'ttl', opaque: true }),
  not_before: field.string('Start of validity in RFC 3339 format.'),
};

type Sent = TimeWish & LeafForm & { readonly role?: string; readonly cert_metadata?: string | undefined };

/** Signs, keeps and answers a certificate. @param key made here, for the caller */
async function answerCertificate(
  pki: Pki,
  wanted: Wanted,
  sent: Sent,
  context: RequestContext,
  key?: Key,
): Promise<ResponseOf<typeof issuedResponse>> {
  const { view, nowMs } = context;
  const { role, issuer } = wanted;
  const validity = withinIssuer(
    validityFor(pki, role, sent, nowMs, (text) => context.warn(text)),
    issuer,
    nowMs,
  );
  // Vault issues it, and so callers may rely on that.
  if (wanted.isNameless)
    context.warn('the certificate has no subject or SAN, and strict clients reject it: send common_name or a SAN');
  const note = sent.cert_metadata && checkedNote(role, sent.cert_metadata);
  const { certificate, serial } = await signAndKeep(pki, wanted, validity, context);
  if (note) {
    const { notAfterMs } = validity;
    metadata.put(view, toSerialKey(serial), { note, issuerId: issuer.id, role: sent.role ?? '', notAfterMs });
  }
  const chain = await chainOf(view, issuer);
  const ttlSeconds = Math.max(1, Math.floor((validity.notAfterMs - nowMs) / 1000));
  return {
    data: {
      ...formatted(sent, certificate, key, chain),
      ...(await pkcs12Data(sent, certificate, key, chain, context)),
      serial_number: serial,
      authority_key_id: serialText(keyIdOf(issuer.certificate, issuer.key)),
      expiration: Math.floor(validity.notAfterMs / 1000),
      not_before: Math.floor(validity.notBeforeMs / 1000),
    },
    ...(role.generate_lease ? { secret: certificateSecret.grant({ serial }, { ttlSeconds }) } : {}),
  };
}

/** @throws RequestError */
async function roleNamed(view: RequestContext['view'], name: string): Promise<Role> {
  const role = await roles.get(view, name);
  if (!role) throw badRequest(`unknown role: ${name}`);
  return role;
}

async function certify(
  pki: Pki,
  role: Role,
  reference: string,
  sent: Parameters<typeof subjectFor>[1] & Sent,
  given: { readonly csr: CertificateRequest } | { readonly key: Key },
  context: RequestContext,
): Promise<ResponseOf<typeof issuedResponse>> {
  const issuer = await signingIssuer(context.view, reference);
  const csr = 'csr' in given ? given.csr : undefined;
  const subject = await subjectFor(role, sent, csr, context);
  const publicKey = 'csr' in given ? given.csr.publicKeyDer : Buffer.from(given.key.publicKey, 'base64');
  const wanted = wantedFor(role, issuer, subject, publicKey);
  return answerCertificate(pki, wanted, sent, context, 'key' in given ? given.key : undefined);
}

const answerFields = { ...formatFields, ...pkcs12Fields, ...metadataField };
const csrField = { csr: field.string('CSR in PEM format.') };
const refField = { issuer_ref: field.name('Issuer ID, issuer name, or "default".') };
const roleName = { role: field.name('Name of the role.', { word: true }) };

/** The same paths by the issuer of the role, and by one that the caller names. */
type Place = '' | 'issuer/:issuer_ref/';

const bodyRefField = {
  issuer_ref: field.string('Issuer to use if no role selects one: ID, name, or "default".', {
    default: 'default',
  }),
};

const refOf = (place: Place): { readonly issuer_ref: Field<string> } => (place === '' ? bodyRefField : refField);

/**
 * A path that names an issuer obeys the rules for the role's own path, and for the issuer's other references. The
 * role's own path obeys none for `issuer/*`, which policies deny to keep clients from managing issuers.
 *
 * @param pattern what follows the place
 */
function pathsBeside(place: Place, pattern: string) {
  if (place === '') return {};
  return {
    otherPaths: samePaths(pattern),
    storedPaths: (sent: { readonly issuer_ref: string; readonly role?: string | undefined }, lookup: PathLookup) =>
      pathsOfIssuer(lookup, sent.issuer_ref, `/${pattern.replace(':role', () => sent.role ?? '')}`),
  };
}

/** The body never overrides a role: policies grant the choice of an issuer by the path. */
function referenceOf(place: Place, sent: string, role: Role | undefined, { warn }: RequestContext): string {
  if (place !== '' || !role) return sent || 'default';
  if (!['', 'default', role.issuer_ref].includes(sent))
    warn('issuer_ref has no effect: the role selects the issuer. To select another, use the path below issuer/<ref>/');
  return role.issuer_ref;
}

/** Names in the request that the role takes from the CSR instead. */
function warnOfOverridden(role: Role, sent: SentSubject, csr: CertificateRequest, { warn }: RequestContext): void {
  if (role.use_csr_common_name && sent.common_name && !['', sent.common_name].includes(csr.subject.commonName))
    warn('common_name has no effect: the role has use_csr_common_name, and the CSR has another common name');
  for (const name of ['alt_names', 'ip_sans', 'uri_sans'] as const)
    if (role.use_csr_sans && sent[name]?.length) warn(`${name} has no effect: the role has use_csr_sans`);
}

const issuePath = (place: Place) =>
  definePath(`${place}issue/:role`, {
    fields: {
      ...roleName,
      ...subjectFields,
      ...timeFields,
      ...answerFields,
      ...refOf(place),
      key_type: field.string("Key type, if the role's key_type is any.", { default: '' }),
      key_bits: field.int("Key size in bits, if the role's key_type is any.", { default: 0 }),
      parameter_set: roleFields.parameter_set,
    },
    issues: issuedCertificate,
    dependsOn: (_: Pki, { role }, { view }) => roles.has(view, role),
    limitedBy: ['roles/:role'],
    help: { synopsis: 'Issues a certificate with a new private key.' },
    ...pathsBeside(place, 'issue/:role'),
    effect: 'ordinary',
    update: {
      summary: 'A new certificate with its key',
      response: issuedResponse,
      handler: async (pki: Pki, sent, context) => {
        checkLeafFormat(sent, context);
        const role = await roleNamed(context.view, sent.role);
        const kind = role.key_type === 'any' ? sent : role;
        if (kind.key_type === '')
          throw badRequest(
            'role key type "any" not allowed for issuing certificates without providing key_type and/or key_bits request parameters',
          );
        const key = await makeKey(context.offLoop, kind);
        return certify(pki, role, referenceOf(place, sent.issuer_ref, role, context), sent, { key }, context);
      },
    },
  });

const signPath = (place: Place) =>
  definePath(`${place}sign/:role`, {
    fields: { ...roleName, ...csrField, ...subjectFields, ...timeFields, ...answerFields, ...refOf(place) },
    issues: issuedCertificate,
    dependsOn: (_: Pki, { role }, { view }) => roles.has(view, role),
    limitedBy: ['roles/:role'],
    help: { synopsis: 'Signs a CSR within the constraints of a role.' },
    ...pathsBeside(place, 'sign/:role'),
    effect: 'ordinary',
    update: {
      summary: 'The signed certificate',
      response: issuedResponse,
      handler: async (pki: Pki, sent, context) => {
        checkLeafFormat(sent, context);
        const role = await roleNamed(context.view, sent.role);
        const csr = readCsr(sent.csr);
        checkCsrKey(csr, role);
        warnOfOverridden(role, sent, csr, context);
        return certify(pki, role, referenceOf(place, sent.issuer_ref, role, context), sent, { csr }, context);
      },
    },
  });

const { key_usage, ext_key_usage, ext_key_usage_oids, signature_bits, use_pss } = roleFields;
const usageFields = { key_usage, ext_key_usage, ext_key_usage_oids, signature_bits, use_pss };

const verbatimPath = (place: Place, end: '' | '/:role') =>
  definePath(`${place}sign-verbatim${end}`, {
    fields: {
      ...csrField,
      ...withoutEffect(subjectFields, 'the subject and the SANs come from the CSR'),
      other_sans: subjectFields.other_sans,
      ...timeFields,
      ...answerFields,
      ...usageFields,
      basic_constraints_valid_for_non_ca: field.bool(
        'Add Basic Constraints with CA set to false. Default: as in the role or the CSR.',
      ),
      ...refOf(place),
      ...(end === '' ? {} : roleName),
    },
    issues: issuedCertificate,
    help: { synopsis: 'Signs a CSR verbatim, without restricting its names.' },
    ...pathsBeside(place, `sign-verbatim${end}`),
    effect: 'ordinary',
    update: {
      summary: 'The signed certificate',
      response: issuedResponse,
      handler: async (pki: Pki, sent, context) => {
        checkLeafFormat(sent, context);
        const name = (sent as { readonly role?: string }).role;
        const role = name === undefined ? undefined : await roleNamed(context.view, name);
        const csr = readCsr(sent.csr);
        const constraints = requestedConstraints(csr);
        if (constraints === 'ca')
          throw invalidField('csr', 'its basic constraints ask for a CA certificate: use root/sign-intermediate');
        const issuer = await signingIssuer(context.view, referenceOf(place, sent.issuer_ref, role, context));
        const own = Object.fromEntries(
          Object.keys(usageFields).map((each) => [each, sent[each as keyof typeof usageFields]]),
        ) as Pick<Role, keyof typeof usageFields>;
        checkUsageIds(own.ext_key_usage_oids);
        checkUsageNames(own);
        const saysNoAuthority =
          sent.basic_constraints_valid_for_non_ca ??
          (role?.basic_constraints_valid_for_non_ca || constraints === 'leaf');
        const rules = {
          ...ANY_ROLE,
          ...timesOf(role),
          ...own,
          basic_constraints_valid_for_non_ca: saysNoAuthority,
        };
        authorizeCsr(context, () => verbatimParameters(csr));
        const wanted = wantedVerbatim(rules, own, issuer, csr, (sent.other_sans ?? []).map(otherName));
        return answerCertificate(pki, wanted, sent, context);
      },
    },
  });

export const issuePaths = (['', 'issuer/:issuer_ref/'] as const).flatMap((place) => [
  issuePath(place),
  signPath(place),
  verbatimPath(place, ''),
  verbatimPath(place, '/:role'),
]);

/** Of a role only times count where a request is signed as it is. */
const timesOf = (role: Role | undefined): Partial<Wanted['role']> =>
  role
    ? {
        ttl: role.ttl,
        max_ttl: role.max_ttl,
        no_store: role.no_store,
        no_store_metadata: role.no_store_metadata,
        generate_lease: role.generate_lease,
        not_before_duration: role.not_before_duration,
        not_before_bound: role.not_before_bound,
        not_after_bound: role.not_after_bound,
        latestEnd: role.not_after,
      }
    : {};
