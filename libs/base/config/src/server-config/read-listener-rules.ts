import { optional } from './optional.ts';
import type { BlockReader, ConfigNote } from './reader.ts';
import { CERTIFICATE_DECODERS } from './listener-rules.ts';
import type { CertificateHeader, JsonSizes, ListenerRules, Redaction } from './listener-rules.ts';

const LIMIT = { min: -1, max: Number.MAX_SAFE_INTEGER };
const REDACTIONS: readonly Redaction[] = ['addresses', 'cluster_name', 'version'];

/** What a listener hides, confines and limits. @throws ConfigError */
export function readListenerRules(reader: BlockReader): ListenerRules {
  // 0 is the default, and -1 no limit.
  const limit = (name: string): number | undefined => Math.max(reader.int(name, LIMIT) ?? 0, 0) || undefined;
  const redacts = REDACTIONS.filter((what) => reader.bool(`redact_${what}`));
  const jsonSizes: JsonSizes = {
    ...optional('stringBytesMax', limit('max_json_string_value_length')),
    ...optional('objectEntriesMax', limit('max_json_object_entry_count')),
    ...optional('arrayElementsMax', limit('max_json_array_element_count')),
    ...optional('tokensMax', limit('max_json_token')),
  };
  return {
    ...(redacts.length > 0 ? { redacts } : {}),
    ...(Object.keys(jsonSizes).length > 0 ? { jsonSizes } : {}),
    ...optional('chrootNamespace', readChroot(reader)),
    ...optional('tokenBytesMax', limit('max_token_header_size')),
    ...optional('hidesReplicationStatus', reader.bool('disable_replication_status_endpoints') || undefined),
  };
}

function readChroot(reader: BlockReader): string | undefined {
  const name = 'chroot_namespace';
  const path = (reader.text(name) ?? '').trim().replace(/^\/|\/$/g, '');
  if (path === '' || path === 'root') return undefined;
  if (path.split('/').some((segment) => /^\.{0,2}$|\s/.test(segment)))
    throw reader.error(reader.position(name), `${name}: expected the path of a namespace, such as "team/app"`);
  return `${path}/`;
}

/** `x_forwarded_for_client_cert_header`. Where it cannot work it is noted, and no header is believed. */
export function readCertificateHeader(
  reader: BlockReader,
  hasProxies: boolean,
): { readonly header?: CertificateHeader; readonly notes: readonly ConfigNote[] } {
  const key = 'x_forwarded_for_client_cert_header';
  const name = reader.text(key)?.trim().toLowerCase();
  const named = reader.texts(`${key}_decoders`) ?? reader.texts('x_forwarded_for_client_cert_decoders') ?? [];
  if (!name) return { notes: [] };
  if (!hasProxies) return { notes: reader.withoutEffect(key, 'it needs x_forwarded_for_authorized_addrs') };
  const decoders = named.flatMap((text) => CERTIFICATE_DECODERS.filter((known) => known === text.toUpperCase()));
  if (decoders.length < named.length)
    return { notes: reader.withoutEffect(key, `its decoders must be among ${CERTIFICATE_DECODERS.join(', ')}`) };
  return { header: { name, decoders }, notes: [] };
}
