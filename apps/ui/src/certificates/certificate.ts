/** What a certificate says of itself (RFC 5280), as far as a list shows it. */
export interface CertificateFacts {
  /** Common name, or the first of the alternative names. */
  readonly name: string;
  readonly issuer: string;
  readonly fromMs: number;
  readonly toMs: number;
}

/** A value of DER (X.690): its tag, and where its content lies. */
interface Value {
  readonly tag: number;
  readonly from: number;
  readonly to: number;
}

function valueAt(bytes: Uint8Array, at: number): Value {
  const [tag = 0, first = 0] = [bytes[at], bytes[at + 1]];
  if (first < 0x80) return { tag, from: at + 2, to: at + 2 + first };
  let length = 0;
  for (let index = 0; index < (first & 0x7f); index++) length = length * 256 + (bytes[at + 2 + index] ?? 0);
  const from = at + 2 + (first & 0x7f);
  if (from + length > bytes.length) throw new RangeError('the certificate is truncated');
  return { tag, from, to: from + length };
}

function within(bytes: Uint8Array, { from, to }: Value): readonly Value[] {
  const found: Value[] = [];
  for (let at = from; at < to; at = found.at(-1)?.to ?? to) found.push(valueAt(bytes, at));
  return found;
}

const [CONTEXT_0, CONTEXT_3, UTC_TIME] = [0xa0, 0xa3, 0x17];
/** 2.5.4.3 and 2.5.29.17 */
const [COMMON_NAME, ALTERNATIVE_NAMES] = ['550403', '551d11'];
/** dNSName, rfc822Name and URI */
const TEXT_NAMES: ReadonlySet<number> = new Set([0x82, 0x81, 0x86]);

const hexOf = (bytes: Uint8Array, { from, to }: Value): string =>
  Array.from(bytes.subarray(from, to), (byte) => byte.toString(16).padStart(2, '0')).join('');
const textOf = (bytes: Uint8Array, { from, to }: Value): string => new TextDecoder().decode(bytes.subarray(from, to));

/** `260131235959Z`, of this century or the last, or with four digits of the year. */
function timeOf(bytes: Uint8Array, value: Value): number {
  const text = textOf(bytes, value);
  const whole = value.tag === UTC_TIME ? `${Number(text.slice(0, 2)) < 50 ? '20' : '19'}${text}` : text;
  const [year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0] = [
    whole.slice(0, 4),
    ...(whole.slice(4, 14).match(/../g) ?? []),
  ].map(Number);
  return Date.UTC(year, month - 1, day, hour, minute, second);
}

function commonName(bytes: Uint8Array, name: Value): string {
  for (const set of within(bytes, name))
    for (const pair of within(bytes, set)) {
      const [id, value] = within(bytes, pair);
      if (id && value && hexOf(bytes, id) === COMMON_NAME) return textOf(bytes, value);
    }
  return '';
}

/** The members of the sequence that an extension holds; none if the certificate does not have it. */
function extensionOf(bytes: Uint8Array, extensions: Value | undefined, oid: string): readonly Value[] {
  const list = extensions && within(bytes, extensions)[0];
  for (const extension of list ? within(bytes, list) : []) {
    const [id, ...rest] = within(bytes, extension);
    const octets = rest.at(-1);
    if (id && octets && hexOf(bytes, id) === oid) return within(bytes, valueAt(bytes, octets.from));
  }
  return [];
}

function alternativeName(bytes: Uint8Array, extensions: Value | undefined): string {
  const first = extensionOf(bytes, extensions, ALTERNATIVE_NAMES).find(({ tag }) => TEXT_NAMES.has(tag));
  return first ? textOf(bytes, first) : '';
}

function parse(pem: string): { readonly bytes: Uint8Array; readonly parts: readonly Value[] } {
  const bytes = Uint8Array.from(atob(pem.replaceAll(/-----[^-]+-----|\s/g, '')), (letter) => letter.charCodeAt(0));
  const body = within(bytes, valueAt(bytes, 0))[0];
  if (!body) throw new RangeError('expected a certificate');
  return { bytes, parts: within(bytes, body).filter(({ tag }) => tag !== CONTEXT_0) };
}

/** @throws RangeError, or TypeError, for what is no certificate */
export function factsOf(pem: string): CertificateFacts {
  const { bytes, parts } = parse(pem);
  const [, , issuer, validity, subject] = parts;
  const [from, to] = validity ? within(bytes, validity) : [];
  if (!issuer || !subject || !from || !to) throw new RangeError('expected a certificate');
  const extensions = parts.find(({ tag }) => tag === CONTEXT_3);
  return {
    name: commonName(bytes, subject) || alternativeName(bytes, extensions),
    issuer: commonName(bytes, issuer),
    fromMs: timeOf(bytes, from),
    toMs: timeOf(bytes, to),
  };
}

/** What a CA may certify. */
export interface Constraints {
  /** By the field of `sign-intermediate` that sets them. */
  readonly names: Readonly<Record<string, readonly string[]>>;
  /** -1 for no limit. */
  readonly pathLength: number;
  /** It has name constraints that no such field can express, such as directory names. */
  readonly hasOthers: boolean;
}

/** 2.5.29.19 and 2.5.29.30 */
const [BASIC_CONSTRAINTS, NAME_CONSTRAINTS] = ['551d13', '551d1e'];
const [INTEGER, IP_ADDRESS] = [0x02, 0x87];
const NAME_KINDS: Readonly<Record<number, string>> = {
  0x81: 'email_addresses',
  0x82: 'dns_domains',
  0x86: 'uri_domains',
  [IP_ADDRESS]: 'ip_ranges',
};

/** An address followed by its mask, in CIDR notation; '' if the mask is no prefix. */
function cidrOf(bytes: Uint8Array, { from, to }: Value): string {
  const middle = (from + to) / 2;
  const mask = Array.from(bytes.subarray(middle, to), (byte) => byte.toString(2).padStart(8, '0')).join('');
  const prefix = /^(1*)0*$/.exec(mask)?.[1];
  if (prefix === undefined || ![32, 128].includes(mask.length)) return '';
  const groups = hexOf(bytes, { tag: IP_ADDRESS, from, to: middle }).match(/.{4}/g) ?? [];
  const address =
    mask.length === 32
      ? bytes.subarray(from, middle).join('.')
      : new URL(`http://[${groups.join(':')}]`).hostname.slice(1, -1);
  return `${address}/${String(prefix.length)}`;
}

/** @throws as `factsOf` */
export function constraintsOf(pem: string): Constraints {
  const { bytes, parts } = parse(pem);
  const extensions = parts.find(({ tag }) => tag === CONTEXT_3);
  const names: Record<string, string[]> = {};
  let hasOthers = false;
  for (const subtrees of extensionOf(bytes, extensions, NAME_CONSTRAINTS))
    for (const subtree of within(bytes, subtrees)) {
      const [base] = within(bytes, subtree);
      const kind = base && NAME_KINDS[base.tag];
      const text = base && (base.tag === IP_ADDRESS ? cidrOf : textOf)(bytes, base);
      if (kind && text) (names[`${subtrees.tag === CONTEXT_0 ? 'permitted' : 'excluded'}_${kind}`] ??= []).push(text);
      else hasOthers = true;
    }
  const limit = extensionOf(bytes, extensions, BASIC_CONSTRAINTS).find(({ tag }) => tag === INTEGER);
  return { names, pathLength: limit ? Number.parseInt(hexOf(bytes, limit), 16) : -1, hasOthers };
}
