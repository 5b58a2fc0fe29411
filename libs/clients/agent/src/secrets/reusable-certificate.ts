import type { X509Certificate } from 'node:crypto';
import { ApiError } from '@coffer/api-client';
import type { ApiClient } from '@coffer/api-client';
import { certificatesIn, keyIn } from './certificate-bundle.ts';
import type { CertificateBundle } from './certificate-bundle.ts';
import type { IssueParameters } from './certificate-match.ts';

/** The mount, and the issuer if the path names one. */
const ISSUING_PATH = /^(.+?)(?:\/issuer\/([^/]+))?\/(?:issue|sign|sign-verbatim)(?:\/[^/]+)?$/;

const isIssuedBy = (certificate: X509Certificate, issuer: X509Certificate): boolean =>
  certificate.issuer === issuer.subject && certificate.verify(issuer.publicKey);

/**
 * The certificate in earlier output that a request would have returned, with those of its parts that are there too.
 *
 * @throws ApiError, ConnectionError
 */
export async function reusableCertificate(
  text: string,
  { path, parameters }: { readonly path: string; readonly parameters: IssueParameters },
  client: ApiClient,
  nowMs: number,
): Promise<CertificateBundle | undefined> {
  const all = certificatesIn(text);
  if (all.length === 0) return undefined;
  // The X.509 parser is large, and most agents never need it.
  const { matchesRequest } = await import('./certificate-match.ts');
  const [certificate, another] = all.filter(
    (each) => !each.ca && !isIssuedBy(each, each) && matchesRequest(each.raw, parameters, nowMs),
  );
  // With two, such as one from an RSA role and one from an EC role, nothing says which is of this request.
  if (!certificate || another) return undefined;
  const authorities = all.filter(({ ca }) => ca);
  const isOwn = ([issuer]: readonly X509Certificate[]): boolean =>
    issuer !== undefined && isIssuedBy(certificate, issuer);
  const published = await publishedChains(path, client);
  if (published && !published.some(isOwn)) return undefined;
  const present = authorities.map(String);
  const chains = (published ?? [authorities]).filter(isOwn).map((chain) => chain.map(String));
  const key = keyIn(text, certificate);
  return {
    certificate,
    Key: parameters.private_key_format === 'pkcs8' && !key.includes('BEGIN PRIVATE KEY') ? '' : key,
    CA: authorities.find((issuer) => isIssuedBy(certificate, issuer))?.toString() ?? '',
    CAChain: chains.find((chain) => chain.every((pem) => present.includes(pem))) ?? [],
  };
}

/** The chain of each issuer that the path may use, from endpoints that need no policy. Undefined for other engines. */
async function publishedChains(
  path: string,
  client: ApiClient,
): Promise<readonly (readonly X509Certificate[])[] | undefined> {
  const [, mount, issuer] = ISSUING_PATH.exec(path) ?? [];
  if (mount === undefined) return undefined;
  try {
    const list = { method: 'GET', path: `${mount}/issuers`, query: { list: 'true' } } as const;
    const issuers = issuer === undefined ? (await client.send(list))?.data?.keys : [issuer];
    if (!Array.isArray(issuers)) return undefined;
    const chains: (readonly X509Certificate[])[] = [];
    for (const id of issuers) {
      const response = await client.send({ method: 'GET', path: `${mount}/issuer/${String(id)}/json` });
      chains.push(certificatesIn([response?.data?.certificate, response?.data?.ca_chain].flat().join('\n')));
    }
    return chains;
  } catch (error) {
    if (error instanceof ApiError && error.isFromServer && [403, 404, 405].includes(error.status)) return undefined;
    throw error;
  }
}
