import { certify } from '@coffer/testing/certificates';
import type { Certified, CertifyOptions } from '@coffer/testing/certificates';
import { readCertificate } from './certificate.ts';
import { USAGES, findChains, whyUnusable } from './find-chains.ts';

/*
 * The cases follow those of x509-limbo, a collection that implementations test themselves with. Names of hosts are
 * none of ours: clients have no address that could be compared.
 */

const HOUR_MS = 3_600_000;
const { clientAuth, serverAuth, any } = USAGES;

interface Shown {
  readonly leaf: Certified;
  readonly others?: readonly Certified[];
  readonly trusted: readonly Certified[];
}

function chainsOf({ leaf, others = [], trusted }: Shown, nowMs = Date.now()): readonly string[] {
  const read = (list: readonly Certified[]) => list.map(({ der }) => readCertificate(der));
  const chains = findChains(readCertificate(leaf.der), read(others), read(trusted), { nowMs, usage: 'clientAuth' });
  return chains.map((chain) => chain.map(({ subject }) => subject.commonName).join(' < '));
}

const root = await certify('CN=root', { authority: true });

/** What one intermediate authority, with these options, and a leaf below it come to. */
async function below(authority: CertifyOptions, leaf: CertifyOptions = {}, subject = 'CN=leaf'): Promise<Shown> {
  const middle = await certify('CN=middle', { issuer: root, authority: true, ...authority });
  return { leaf: await certify(subject, { issuer: middle, ...leaf }), others: [middle], trusted: [root] };
}

/** DER of one element. */
const der = (tag: number, ...parts: readonly (Uint8Array | string)[]): Uint8Array => {
  const content = Buffer.concat(parts.map((part) => Buffer.from(part as string)));
  return Buffer.from([tag, content.length, ...content]);
};

const PERMITTED = 0xa0;
const EXCLUDED = 0xa1;
const DNS = 0x82;
const EMAIL = 0x81;
const URI = 0x86;
const ADDRESS = 0x87;

/** The extension with one permitted or excluded name. */
const constraint = (list: number, kind: number, name: Uint8Array | string): CertifyOptions => ({
  extensions: [['2.5.29.30', der(0x30, der(list, der(0x30, der(kind, name)))), true]],
});

describe('findChains', () => {
  it('finds the way up to a trusted authority, however the others are sent', async () => {
    const one = await certify('CN=one', { issuer: root, authority: true });
    const two = await certify('CN=two', { issuer: one, authority: true });
    const leaf = await certify('CN=leaf', { issuer: two, usages: [clientAuth] });
    expect(chainsOf({ leaf, others: [one, root, two], trusted: [root] })).toEqual(['leaf < two < one < root']);
    expect(chainsOf({ leaf, others: [one], trusted: [root] })).toEqual([]);
    expect(chainsOf({ leaf, others: [one], trusted: [two, root] })).toEqual(['leaf < two']);
    expect(chainsOf({ leaf: root, trusted: [root] })).toEqual(['root']);
  });

  it('finds all ways, and the one that is left where another is not good', async () => {
    const old = await certify('CN=root two', { authority: true, notAfterMs: Date.now() - 10_000 });
    const other = await certify('CN=root three', { authority: true });
    const middles = await Promise.all(
      [root, old, other].map((issuer) => certify('CN=middle', { issuer, authority: true, keys: root.keys })),
    );
    const leaf = await certify('CN=leaf', { issuer: middles[0] as Certified });
    const chains = chainsOf({ leaf, others: middles, trusted: [root, old, other] });
    expect(chains).toEqual(['leaf < middle < root', 'leaf < middle < root three']);
  });

  it('does not take an authority of the same name for the trusted one', async () => {
    const impostor = await certify('CN=root', { authority: true });
    const leaf = await certify('CN=leaf', { issuer: impostor });
    expect(chainsOf({ leaf, others: [impostor], trusted: [root] })).toEqual([]);
  });

  it.each<[string, CertifyOptions]>([
    ['is none', { authority: false }],
    ['has expired', { notAfterMs: Date.now() - 10_000 }],
    ['is not valid yet', { notBeforeMs: Date.now() + HOUR_MS / 2 }],
    ['is for servers', { usages: [serverAuth] }],
    ['was signed with SHA-1', { hash: 'SHA-1' }],
    ['has a critical extension that nobody knows', { extensions: [['1.2.3.4', Buffer.from([5, 0]), true]] }],
  ])('refuses an authority in the middle that %s', async (_, options) => {
    expect(chainsOf(await below(options))).toEqual([]);
  });

  it.each<[string, CertifyOptions]>([
    ['for clients', { usages: [clientAuth] }],
    ['for anything', { usages: [any] }],
    ['with an extension that is not critical', { extensions: [['1.2.3.4', Buffer.from([5, 0])]] }],
  ])('takes an authority %s', async (_, options) => {
    expect(chainsOf(await below(options, options))).toHaveLength(1);
  });

  it('takes no leaf for an authority, though it signs others', async () => {
    const leaf = await certify('CN=leaf', { issuer: root });
    const forged = await certify('CN=admin', { issuer: leaf });
    expect(chainsOf({ leaf: forged, others: [leaf], trusted: [root] })).toEqual([]);
    expect(chainsOf({ leaf: forged, trusted: [leaf] })).toEqual([]);
  });

  it('counts authorities on the way down, but for those that certify themselves anew', async () => {
    const one = await certify('CN=one', { issuer: root, authority: 0 });
    const two = await certify('CN=two', { issuer: one, authority: true });
    const leaf = await certify('CN=leaf', { issuer: two });
    expect(chainsOf({ leaf, others: [one, two], trusted: [root] })).toEqual([]);
    const again = await certify('CN=one', { issuer: one, authority: true });
    const last = await certify('CN=last', { issuer: again });
    expect(chainsOf({ leaf: last, others: [again, one], trusted: [root] })).toEqual(['last < one < one < root']);
  });

  const names = (type: 'dns' | 'email' | 'url' | 'ip', value: string): CertifyOptions => ({ names: [{ type, value }] });
  const net = Buffer.from([10, 1, 0, 0, 255, 255, 0, 0]);

  it.each<[string, boolean, CertifyOptions, CertifyOptions]>([
    ['a host below', true, constraint(PERMITTED, DNS, 'a.example'), names('dns', 'x.a.example')],
    ['a host that only ends alike', false, constraint(PERMITTED, DNS, 'a.example'), names('dns', 'xa.example')],
    ['an excluded host', false, constraint(EXCLUDED, DNS, 'a.example'), names('dns', 'A.example')],
    ['a wildcard for an excluded host', false, constraint(EXCLUDED, DNS, 'x.a.example'), names('dns', '*.a.example')],
    ['a wildcard beside it', true, constraint(EXCLUDED, DNS, 'x.b.example'), names('dns', '*.a.example')],
    ['a name of another kind', true, constraint(PERMITTED, DNS, 'a.example'), names('email', 'x@b.example')],
    ['no host at all', false, constraint(PERMITTED, DNS, 'a.example'), names('dns', 'x..a.example')],
    ['mail of the host', true, constraint(PERMITTED, EMAIL, 'a.example'), names('email', 'x@a.example')],
    ['mail of a host below', false, constraint(PERMITTED, EMAIL, 'a.example'), names('email', 'x@b.a.example')],
    ['mail with two hosts', false, constraint(PERMITTED, EMAIL, 'a.example'), names('email', 'x@b.example@a.example')],
    ['a URI of the host', true, constraint(PERMITTED, URI, 'a.example'), names('url', 'spiffe://a.example/x')],
    ['a URI of another', false, constraint(PERMITTED, URI, 'a.example'), names('url', 'spiffe://b.example/x')],
    ['an address within', true, constraint(PERMITTED, ADDRESS, net), names('ip', '10.1.2.3')],
    ['an address outside', false, constraint(PERMITTED, ADDRESS, net), names('ip', '10.2.2.3')],
    ['an address of the other kind', false, constraint(PERMITTED, ADDRESS, net), names('ip', '::1')],
  ])('keeps to the names that an authority may certify: %s', async (_, isPermitted, authority, leaf) => {
    expect(chainsOf(await below(authority, leaf))).toHaveLength(isPermitted ? 1 : 0);
  });

  it('keeps to them for a common name that is a host, and for the authorities in between', async () => {
    const authority = constraint(PERMITTED, DNS, 'a.example');
    expect(chainsOf(await below(authority, {}, 'CN=x.a.example'))).toHaveLength(1);
    expect(chainsOf(await below(authority, {}, 'CN=b.example'))).toEqual([]);
    const limited = await certify('CN=limited', { issuer: root, authority: true, ...authority });
    const middle = await certify('CN=m', { issuer: limited, authority: true, ...names('dns', 'b.example') });
    const leaf = await certify('CN=leaf', { issuer: middle });
    expect(chainsOf({ leaf, others: [middle, limited], trusted: [root] })).toEqual([]);
  });

  it('computes nothing with keys that no trusted authority has certified', async () => {
    const strangers = await Promise.all(
      Array.from({ length: 9 }, () => certify('CN=root', { authority: true, keys: root.keys })),
    );
    const leaf = await certify('CN=leaf', { issuer: strangers[0] as Certified, keys: strangers[1]?.keys as never });
    const trusted = [await certify('CN=root', { authority: true })];
    const others = strangers.map(({ der: bytes }) => {
      const read = readCertificate(bytes);
      Object.defineProperty(read, 'publicKey', {
        get: () => {
          throw new Error('a key of a stranger was used');
        },
      });
      return read;
    });
    const rules = { nowMs: Date.now(), usage: 'clientAuth' } as const;
    expect(
      findChains(
        readCertificate(leaf.der),
        others,
        trusted.map((one) => readCertificate(one.der)),
        rules,
      ),
    ).toEqual([]);
  });

  it('gives up where many authorities of one name certify each other', async () => {
    const authority = { authority: true, keys: root.keys };
    const others = await Promise.all(
      Array.from({ length: 30 }, () => certify('CN=root', { issuer: root, ...authority })),
    );
    const leaf = await certify('CN=leaf', { issuer: root, keys: root.keys });
    const chains = chainsOf({ leaf, others, trusted: [root] });
    expect(chains.length).toBeGreaterThan(0);
    expect(chains.length).toBeLessThan(1001);
  });
});

describe('whyUnusable', () => {
  it('says what is wrong, to the second', async () => {
    const notAfterMs = Math.floor(Date.now() / 1000) * 1000;
    const certificate = readCertificate((await certify('CN=leaf', { notAfterMs })).der);
    const at = (nowMs: number): string | undefined => whyUnusable(certificate, { nowMs, usage: 'clientAuth' });
    expect([at(notAfterMs + 999), at(notAfterMs + 1000)]).toEqual([undefined, 'it has expired']);
    expect(at(notAfterMs - 3 * HOUR_MS)).toBe('it is not valid yet');
  });
});
