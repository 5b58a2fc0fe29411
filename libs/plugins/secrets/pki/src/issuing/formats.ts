import { badRequest, field } from '@coffer/sdk';
import type { Infer } from '@coffer/sdk';
import { issuerPem, isSelfSigned } from '../issuers/issuers.ts';
import type { FoundIssuer } from '../issuers/issuers.ts';
import type { Key } from '../issuers/keys.ts';
import { secretForm, secretPem } from './secret-form.ts';
import { pemOf } from '@coffer/x509';
import type { formattedShape } from '../responses.ts';

export const formatFields = {
  format: field.string('Output format: pem, der (base64-encoded) or pem_bundle (concatenated PEM).', {
    default: 'pem',
  }),
  private_key_format: field.string('Private key encoding: der (PKCS #1 or SEC 1) or pkcs8.', { default: 'der' }),
  remove_roots_from_chain: field.bool('Omit self-signed root CAs from ca_chain.', { default: false }),
};

export interface Form {
  readonly format: string;
  readonly private_key_format?: string;
  readonly remove_roots_from_chain?: boolean;
}

/** @throws RequestError */
export function checkFormat({ format }: Form): void {
  if (!['pem', 'der', 'pem_bundle'].includes(format))
    throw badRequest('the "format" path parameter must be "pem", "der", or "pem_bundle"');
}

/** A certificate, its key if it was made here, and the chain above, as the caller wants them. */
export function formatted(
  form: Form,
  certificate: string,
  key: Key | undefined,
  chain: readonly FoundIssuer[],
): Infer<typeof formattedShape> {
  const isDer = form.format === 'der';
  const keyFormat = form.private_key_format === 'pkcs8' ? 'pkcs8' : '';
  const one = pemOf('CERTIFICATE', certificate);
  const shown = form.remove_roots_from_chain ? chain.filter((each) => !isSelfSigned(each.certificate)) : chain;
  const chainPems = shown.map(({ issuer }) => issuerPem(issuer));
  const bundle = () => [...(key ? [secretPem(key, '')] : []), one, ...chainPems].join('\n');
  const [first] = chain;
  return {
    certificate: isDer ? certificate : form.format === 'pem_bundle' ? bundle() : one,
    ...(first ? { issuing_ca: isDer ? first.issuer.certificate : issuerPem(first.issuer) } : {}),
    ...(shown.length > 0 ? { ca_chain: isDer ? shown.map(({ issuer }) => issuer.certificate) : chainPems } : {}),
    ...(key
      ? { private_key: isDer ? secretForm(key, keyFormat).der : secretPem(key, keyFormat), private_key_type: key.type }
      : {}),
  };
}
