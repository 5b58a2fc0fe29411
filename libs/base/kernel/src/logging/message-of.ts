/** Members of Node's network and TLS errors. */
interface Failure {
  readonly message?: unknown;
  readonly code?: unknown;
  /** One for each address of a host name. */
  readonly errors?: unknown;
  readonly host?: unknown;
  readonly cert?: { readonly subjectaltname?: unknown };
}

/** Advice for whoever starts Node, which an operator cannot follow. */
const RUNTIME_ADVICE = /; if the root CA is installed locally, try running Node\.js with --use-system-ca/;

const UNTRUSTED = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
]);

/** Whether a TLS handshake failed because no trusted CA issued the peer's certificate. */
export const isUntrustedCertificate = (code: unknown): boolean => typeof code === 'string' && UNTRUSTED.has(code);

/** The message of an error, with those of the network and of TLS worded for an operator. */
export function messageOf(error: unknown): string {
  if (typeof error !== 'object' || error === null) return String(error);
  const { message, code, errors, host, cert } = error as Failure;
  const text = typeof message === 'string' ? message.replace(RUNTIME_ADVICE, '') : '';
  if (text === '' && Array.isArray(errors) && errors.length > 0) return messageOf(errors[0]);
  if (isUntrustedCertificate(code)) return `${text}: configure the certificate of the CA that issued it`;
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID' && typeof host === 'string' && typeof cert?.subjectaltname === 'string')
    return `${host} does not match certificate's altnames: it is valid for ${cert.subjectaltname}`;
  if (text !== '') return text;
  return typeof code === 'string' ? code : 'unknown error';
}
