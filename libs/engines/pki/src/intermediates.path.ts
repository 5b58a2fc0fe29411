import { loopShare } from '@coffer/kernel';
import { badRequest, definePath, field, refuseDearKey } from '@coffer/sdk';
import type { FieldValues, RequestContext, Response } from '@coffer/sdk';
import { extensions, pemOf, requestContent, signed } from '@coffer/x509';
import { NO_URLS_WARNING, authorityFields, authorityNames, keyFields, keyFor } from './authority-fields.ts';
import { rebuildListsOf } from './crl.ts';
import { checkFormat } from './formats.ts';
import { allIssuers, isSelfSigned, keepIssuer, readSentCertificate, signerOf, usagesOf } from './issuers.ts';
import { idsByPublicKey, readKey } from './keys.ts';
import type { Pki } from './pki.ts';
import { readBundle } from './read-bundle.ts';
import { carryOverRevocations } from './revoke-issuer.ts';
import { secretPem } from './secret-form.ts';
import { hasUrls, urlsOfMount } from './urls.ts';
import { importKey } from './import-key.ts';

const requestFields = {
  ...authorityFields,
  ...keyFields,
  add_basic_constraints: field.bool('The request says that it is for an authority.', { default: false }),
};

async function newRequest(
  pki: Pki,
  sent: FieldValues<typeof requestFields>,
  context: RequestContext,
): Promise<Response> {
  checkFormat(sent);
  const { id, key } = await keyFor(pki, sent, context);
  const { subject, names } = authorityNames(sent);
  const asked = [...names, ...(sent.add_basic_constraints ? [extensions.basicConstraints(true)] : [])];
  const content = requestContent(subject, Buffer.from(key.publicKey, 'base64'), asked);
  const request = (await signed(signerOf(key, sent.signature_bits), content, context.offLoop)).toString('base64');
  if (!hasUrls(await urlsOfMount(context.view))) context.warn(NO_URLS_WARNING);
  const csr = sent.format === 'der' ? request : pemOf('CERTIFICATE REQUEST', request);
  const secret = sent.exported === 'exported' ? secretPem(key, sent.private_key_format === 'pkcs8' ? 'pkcs8' : '') : '';
  return {
    data: { csr, key_id: id, ...(secret === '' ? {} : { private_key: secret, private_key_type: key.type }) },
  };
}

const generateAt = (pattern: 'intermediate/generate/:exported' | 'issuers/generate/intermediate/:exported') =>
  definePath(pattern, {
    fields: requestFields,
    help: { synopsis: 'Makes a key, and the request by which another authority certifies it.' },
    update: { summary: 'A request for a certificate', handler: newRequest },
  });

/** Of a key that is made: this one is there. */
const NO_NEW_KEY = { exported: 'existing', key_type: '', key_bits: 0, parameter_set: undefined, key_name: '' };

/** Another authority certifies a key that is one already: clients that trust either of them trust it. */
const crossSignPath = definePath('intermediate/cross-sign', {
  fields: {
    ...authorityFields,
    key_ref: keyFields.key_ref,
    add_basic_constraints: requestFields.add_basic_constraints,
  },
  help: { synopsis: 'Makes the request by which another authority certifies a key that is here.' },
  update: {
    summary: 'A request for another certificate',
    handler: (pki: Pki, sent, context) => newRequest(pki, { ...sent, ...NO_NEW_KEY }, context),
  },
});

/** Takes certificates, and keys where they are wanted; what is here already stays. @throws RequestError */
async function importBundle(
  pki: Pki,
  sent: { readonly field: string; readonly pem: string },
  takesKeys: boolean,
  context: RequestContext,
): Promise<Response> {
  const { field: sentIn, pem } = sent;
  const { view, warn } = context;
  const { keys, certificates } = readBundle(sentIn, pem);
  if (keys.length > 0 && !takesKeys)
    throw badRequest('private keys found in the PEM but not allowed by the path; use /issuers/import/bundle');
  const importedKeys: string[] = [];
  const existingKeys: string[] = [];
  const keyIds = await idsByPublicKey(view);
  for (const { label, der } of keys) {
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
    if (!certificate.isCa) throw badRequest('unable to import certificate: it is not that of an authority');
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
        `issuer ${id} names itself as its signer, but its own key fits no signature that is taken here: it is damaged, or signed by SHA-1`,
      );
  }
  const signing = (await allIssuers(view)).filter(
    ({ id, issuer }) => importedIssuers.includes(id) && issuer.keyId !== '',
  );
  await rebuildListsOf(pki, context, signing);
  await carryOverRevocations(pki, context, importedIssuers);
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
      certificate: field.string('Certificates of authorities, as PEM.'),
      pem_bundle: field.string('The same, with keys where they may come.', { secret: takesKeys }),
    },
    help: { synopsis: 'Takes certificates of authorities.' },
    update: {
      summary: 'Import certificates',
      handler: (pki: Pki, sent, context): Promise<Response> => {
        const sentIn = sent.pem_bundle ? 'pem_bundle' : 'certificate';
        const pem = sent[sentIn];
        if (!pem) throw badRequest("'pem_bundle' and 'certificate' parameters were empty");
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
