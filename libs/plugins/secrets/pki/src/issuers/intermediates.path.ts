import { loopShare } from '@coffer/kernel';
import { badRequest, definePath, field, refuseDearKey, rejectManagedKey, samePaths } from '@coffer/sdk';
import type { FieldValues, RequestContext, ResponseOf } from '@coffer/sdk';
import { extensions, pemOf, writeRequest } from '@coffer/x509';
import {
  NO_URLS_WARNING,
  authorityFields,
  authorityNames,
  existingKey,
  keyFields,
  keyFor,
} from './authority-fields.ts';
import { identityForKey, warnOfChangedIdentity } from './ca-identity.ts';
import { rebuildListsOf } from '../revocation/crl.ts';
import { checkFormat } from '../issuing/formats.ts';
import { allIssuers, isSelfSigned, keepIssuer, readSentCertificate, signerOf, usagesOf } from './issuers.ts';
import { idsByPublicKey, readKey } from './keys.ts';
import type { Pki } from '../pki.ts';
import { readBundle } from './read-bundle.ts';
import { carryOverRevocations } from '../revocation/revoke-issuer.ts';
import { secretForm, secretPem } from '../issuing/secret-form.ts';
import { hasUrls, urlsOfMount } from './urls.ts';
import { importKey } from './import-key.ts';
import { timeFields } from '../issuing/issue.path.ts';
import { nameLimitFields } from '../names/name-limits.ts';
import { unknownUsages, usageExtensions } from '../issuing/usages.ts';
import { withoutEffect } from '../issuing/without-effect.ts';
import { bundleResponse, csrResponse } from '../responses.ts';

const { not_before_duration, max_path_length } = authorityFields;

const NOT_IN_CSR = 'it is not part of a CSR: send it to the CA that signs';

const requestFields = {
  ...authorityFields,
  // Vault's manual sends `ttl` both here and to the CA that signs, which alone decides the validity.
  ...withoutEffect({ ...timeFields, not_before_duration }, NOT_IN_CSR, { protection: 'none' }),
  ...withoutEffect({ max_path_length, ...nameLimitFields }, NOT_IN_CSR),
  ...keyFields,
  key_usage: field.commaStrings('Key usages to request in the CSR.', { default: [] }),
  add_basic_constraints: field.bool('Add a Basic Constraints extension with CA set to true to the CSR.', {
    default: false,
  }),
};

async function newRequest(
  pki: Pki,
  sent: FieldValues<typeof requestFields>,
  context: RequestContext,
  { id, key }: Awaited<ReturnType<typeof keyFor>>,
): Promise<ResponseOf<typeof csrResponse>> {
  const { parts: subjectParts, names } = authorityNames(sent);
  const publicKey = Buffer.from(key.publicKey, 'base64');
  const { subject, keyId } = await identityForKey(context, publicKey, subjectParts);
  unknownUsages(sent.key_usage).forEach(context.warn);
  const usages = usageExtensions({ key_usage: sent.key_usage, ext_key_usage: [], ext_key_usage_oids: [] });
  const asked = [...names, ...usages, ...(sent.add_basic_constraints ? [extensions.basicConstraints(true)] : [])];
  if (!extensions.keyIdOf(publicKey).equals(keyId)) asked.push(extensions.subjectKeyId(keyId));
  const parts = { subject, publicKey, extensions: asked };
  const signer = signerOf(pki.mount, key, sent.signature_bits, sent.use_pss);
  const request = (await writeRequest(parts, signer, context.offLoop)).toString('base64');
  if (!hasUrls(await urlsOfMount(context.view))) context.warn(NO_URLS_WARNING);
  const csr = sent.format === 'der' ? request : pemOf('CERTIFICATE REQUEST', request);
  if (sent.exported !== 'exported') return { data: { csr, key_id: id } };
  const keyFormat = sent.private_key_format === 'pkcs8' ? 'pkcs8' : '';
  return {
    data: {
      csr: sent.format === 'pem_bundle' ? `${secretPem(key, '')}\n${csr}` : csr,
      key_id: id,
      private_key: sent.format === 'der' ? secretForm(key, keyFormat).der : secretPem(key, keyFormat),
      private_key_type: key.type,
    },
  };
}

const generateAt = (pattern: 'intermediate/generate/:exported' | 'issuers/generate/intermediate/:exported') =>
  definePath(pattern, {
    fields: requestFields,
    help: { synopsis: 'Generates a key and a CSR for an intermediate CA.' },
    otherPaths: samePaths('intermediate/generate/:exported', 'issuers/generate/intermediate/:exported'),
    effect: 'ordinary',
    update: {
      summary: 'The CSR',
      response: csrResponse,
      handler: async (pki: Pki, sent, context) => {
        checkFormat(sent);
        return newRequest(pki, sent, context, await keyFor(pki, sent, context));
      },
    },
  });

const { key_name, key_type, key_bits, parameter_set } = keyFields;
const EXISTING_KEY = 'cross-signing uses the existing key of key_ref';

/** Another authority certifies a key that is one already: clients that trust either of them trust it. */
const crossSignPath = definePath('intermediate/cross-sign', {
  fields: {
    ...requestFields,
    exported: field.string('Always existing.', { default: 'existing', noEffect: EXISTING_KEY }),
    ...withoutEffect({ key_name, key_type, key_bits, parameter_set }, EXISTING_KEY),
  },
  help: { synopsis: 'Generates a CSR for an existing key, to be cross-signed by another CA.' },
  effect: 'ordinary',
  update: {
    summary: 'The CSR for cross-signing',
    response: csrResponse,
    handler: async (pki: Pki, sent, context) => {
      checkFormat(sent);
      await rejectManagedKey(pki.mount.system, sent, 'keys/generate/kms, and then key_ref', context.warn);
      return newRequest(pki, { ...sent, exported: 'existing' }, context, await existingKey(context.view, sent.key_ref));
    },
  },
});

/** Takes certificates, and keys where they are wanted; what is here already stays. @throws RequestError */
async function importBundle(
  pki: Pki,
  sent: { readonly field: string; readonly pem: string },
  takesKeys: boolean,
  context: RequestContext,
): Promise<ResponseOf<typeof bundleResponse>> {
  const { field: sentIn, pem } = sent;
  const { view, warn } = context;
  const { keys, certificates } = readBundle(sentIn, pem);
  if (keys.length > 0 && !takesKeys)
    throw badRequest('private keys found in the PEM but not allowed by the path; use /issuers/import/bundle');
  const importedKeys: string[] = [];
  const existingKeys: string[] = [];
  const keyIds = await idsByPublicKey(view);
  for (const { label, der } of keys) {
    await loopShare();
    const key = readKey(pemOf(label, Buffer.from(der).toString('base64')), '', sentIn);
    const known = keyIds.get(key.publicKey);
    const id = known ?? (await importKey(pki, key, context));
    keyIds.set(key.publicKey, id);
    (known === undefined ? importedKeys : existingKeys).push(id);
  }
  const importedIssuers: string[] = [];
  const existingIssuers: string[] = [];
  const mapping: Record<string, string> = {};
  const issuerIds = new Map((await allIssuers(view)).map(({ id, issuer }) => [issuer.certificate, id]));
  for (const { der: block } of certificates) {
    // To read one takes a millisecond.
    await loopShare();
    const certificate = readSentCertificate(block);
    if (!certificate.isCa) throw badRequest('unable to import certificate: it is not a CA certificate');
    refuseDearKey(sentIn, certificate.publicKey);
    const der = Buffer.from(block).toString('base64');
    const known = issuerIds.get(der);
    const publicKey = certificate.publicKey.export({ format: 'der', type: 'spki' }).toString('base64');
    const keyId = keyIds.get(publicKey) ?? '';
    const id =
      known ?? (await keepIssuer(pki, view, { name: '', certificate: der, keyId, usages: usagesOf(certificate) }));
    issuerIds.set(der, id);
    (known === undefined ? importedIssuers : existingIssuers).push(id);
    mapping[id] = keyId;
    if (isSelfSigned(certificate) && !certificate.isSignedBy(certificate.publicKey))
      warn(
        `issuer ${id} is self-issued, but its signature cannot be verified with its own key: it is corrupt, or signed with SHA-1`,
      );
  }
  const signing = (await allIssuers(view)).filter(
    ({ id, issuer }) => importedIssuers.includes(id) && issuer.keyId !== '',
  );
  await warnOfChangedIdentity(context, importedIssuers);
  await rebuildListsOf(pki, context, signing);
  await carryOverRevocations(pki, context, importedIssuers);
  await pki.chains.updateWithin(pki, view);
  if (!hasUrls(await urlsOfMount(view))) warn(NO_URLS_WARNING);
  const orNull = (ids: readonly string[]) => (ids.length === 0 ? null : ids);
  return {
    data: {
      mapping,
      imported_keys: orNull(importedKeys),
      imported_issuers: orNull(importedIssuers),
      existing_keys: orNull(existingKeys),
      existing_issuers: orNull(existingIssuers),
    },
  };
}

const importAt = (
  pattern: 'intermediate/set-signed' | 'config/ca' | 'issuers/import/cert' | 'issuers/import/bundle',
  takesKeys: boolean,
) =>
  definePath(pattern, {
    fields: {
      certificate: field.string('CA certificates in PEM format.'),
      pem_bundle: field.string('CA certificates and, where the path allows it, private keys in PEM format.', {
        secret: takesKeys,
      }),
    },
    help: { synopsis: 'Imports CA certificates.' },
    ...(['config/ca', 'issuers/import/bundle'].includes(pattern) && {
      otherPaths: samePaths('config/ca', 'issuers/import/bundle'),
    }),
    effect: 'ordinary',
    update: {
      summary: 'Import certificates',
      response: bundleResponse,
      handler: (pki: Pki, sent, context) => {
        const sentIn = sent.pem_bundle ? 'pem_bundle' : 'certificate';
        const pem = sent[sentIn];
        if (!pem) throw badRequest("'pem_bundle' and 'certificate' parameters were empty");
        if (sent.certificate && sent.certificate !== pem) context.warn('"certificate" has no effect beside pem_bundle');
        return importBundle(pki, { field: sentIn, pem }, takesKeys, context);
      },
    },
  });

export const intermediatePaths = [
  generateAt('intermediate/generate/:exported'),
  generateAt('issuers/generate/intermediate/:exported'),
  crossSignPath,
  importAt('intermediate/set-signed', false),
  importAt('issuers/import/cert', false),
  importAt('issuers/import/bundle', true),
  importAt('config/ca', true),
];
