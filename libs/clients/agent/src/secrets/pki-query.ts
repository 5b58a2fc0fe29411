import { X509Certificate } from 'node:crypto';
import { GoStruct, toBytesText } from '@coffer/go-template';
import type { Value } from '@coffer/go-template';
import type { Clock, Random } from '@coffer/kernel';
import { readOrNone } from '../files/write-file.ts';
import { MissingSecret } from './query.ts';
import type { Query } from './query.ts';

const PEM = /-----BEGIN ([A-Z0-9 ]+)-----[^-]+-----END \1-----/g;
/** Agents that started together do not renew together. */
const SPREAD = 0.03;

interface Pair {
  readonly value: Value;
  readonly hasKey: boolean;
  readonly certificate: X509Certificate;
}

/**
 * `pkiCert "pki/issue/web" "common_name=…"`: a certificate that is used until it has lived through most of its time.
 * After a start the one in the file of the template goes on, if its key is there, too: an empty `.Key` would
 * replace the key in another file.
 *
 * @param threshold the part of its life after which there is another
 */
export function pkiQuery(
  path: string,
  data: Readonly<Record<string, string>>,
  destination: string,
  threshold: number,
  { clock, random }: { readonly clock: Clock; readonly random: Random },
): Query {
  const clean = path.trim().replace(/^\/+|\/+$/g, '');
  const leftMs = ({ certificate }: Pair): number => {
    const [from, to] = [Date.parse(certificate.validFrom), Date.parse(certificate.validTo)];
    const part = threshold - (random.below(1001) / 1000) * SPREAD;
    return from + (to - from) * part - clock.nowMs();
  };
  let made: Pair | undefined;
  return {
    key: `certificate ${clean} ${destination} ${JSON.stringify(data)}`,
    ask: async (client) => {
      const written = pairIn((await readOrNone(destination))?.toString('latin1') ?? '');
      const isUsable = written?.hasKey === true || data.csr !== undefined;
      const known = made && written?.certificate.raw.equals(made.certificate.raw) ? made : isUsable && written;
      if (known && leftMs(known) > 0) return { value: known.value, answer: {}, againMs: leftMs(known) };
      const answer = await client.send({ method: 'PUT', path: clean, body: data });
      const { certificate, private_key: key, issuing_ca: ca, ca_chain: chain } = answer?.data ?? {};
      const texts = [certificate, key, ...(Array.isArray(chain) ? chain : []), ca].filter(
        (text) => typeof text === 'string',
      );
      made = pairIn(texts.join('\n'));
      if (!made) throw new MissingSecret(`${clean} returned no certificate`);
      return { value: made.value, answer: {}, againMs: Math.max(leftMs(made), 1000) };
    },
  };
}

/** A file that somebody has damaged is as good as none: there is another certificate then. */
function certificateIn(pem: string): X509Certificate | undefined {
  try {
    return new X509Certificate(pem);
  } catch {
    return undefined;
  }
}

/** The certificate, its key and its authorities among blocks of PEM. */
function pairIn(text: string): Pair | undefined {
  let key = '';
  let own: { readonly pem: string; readonly certificate: X509Certificate } | undefined;
  const chain: string[] = [];
  for (const [block, kind = ''] of text.matchAll(PEM)) {
    const pem = `${block}\n`;
    if (kind.endsWith('PRIVATE KEY')) key = pem;
    if (kind !== 'CERTIFICATE') continue;
    const certificate = certificateIn(block);
    if (!certificate) continue;
    if (!certificate.ca) own = { pem, certificate };
    else if (!chain.includes(pem)) chain.push(pem);
  }
  if (!own) return undefined;
  const fields = new Map<string, Value>([
    ['Cert', toBytesText(own.pem)],
    ['Key', toBytesText(key)],
    ['CA', chain[0] ?? ''],
    ['CAChain', chain],
  ]);
  // `.Data.Cert` is as good as `.Cert`: templates that used `secret` go on.
  const plain = new GoStruct('dependency.PemEncoded', fields);
  const methods = new Map([['Data', { parameters: [], run: () => plain }]]);
  return {
    value: new GoStruct('dependency.PemEncoded', fields, methods),
    hasKey: key !== '',
    certificate: own.certificate,
  };
}
