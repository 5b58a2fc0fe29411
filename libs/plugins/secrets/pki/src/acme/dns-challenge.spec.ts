import { createHash } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import { createServer } from 'node:net';
import os from 'node:os';
import { jest } from '@jest/globals';
import { freePort } from '@coffer/testing';
import { runKnot } from '@coffer/testing/databases';
import { RECURSION_AVAILABLE, TRUNCATED_RESPONSE, decode, encode } from 'dns-packet';
import type { Answer, Packet } from 'dns-packet';
import { checkDns } from './dns-challenge.ts';
import { addressOf } from './outside-addresses.ts';
import { authorizationText } from './proof.ts';

type Check = Parameters<typeof checkDns>;

const NAME = '_acme-challenge.www.shop.test';
const proof = { identifier: { type: 'dns', value: 'www.shop.test' }, token: 'abc', thumbprint: 'def' } as Check[0];
const digest = createHash('sha256').update(authorizationText(proof)).digest('base64url');
const { signal } = new AbortController();
const rules = (resolver: string) => ({ dns_resolver: resolver, allowed_internal_addresses: [] }) as unknown as Check[1];

const txt = (name: string): Answer => ({ type: 'TXT', name, data: [digest.slice(0, 9), digest.slice(9)] });
const cname = (name: string, data: string): Answer => ({ type: 'CNAME', name, data });

const cleanups: (() => unknown)[] = [];
afterEach(() => Promise.all(cleanups.splice(0).map((cleanup) => cleanup())));

/** A resolver that sends the given responses to each query. @returns its address */
async function resolver(respond: (name: string) => readonly Packet[], port = 0): Promise<string> {
  const socket = createSocket('udp4').on('message', (message, from) => {
    const { id, questions = [] } = decode(message);
    for (const response of respond(questions[0]?.name ?? ''))
      socket.send(encode({ type: 'response', flags: RECURSION_AVAILABLE, id, questions, ...response }), from.port);
  });
  await once(socket.bind(port, '127.0.0.1'), 'listening');
  cleanups.push(() => socket.close());
  return `127.0.0.1:${String(socket.address().port)}`;
}

const check = async (respond: (name: string) => readonly Packet[]) =>
  checkDns(proof, rules(await resolver(respond)), signal);

describe('dns-01', () => {
  it.each([
    ['at the name, in any case', [txt(NAME.toUpperCase())]],
    ['at the end of a CNAME chain, in any order', [txt('c.test'), cname('b.test', 'C.test'), cname(NAME, 'b.test')]],
  ])('accepts a TXT record %s', async (_, answers) => {
    await expect(check(() => [{ answers }])).resolves.toBeUndefined();
  });

  it('queries the target of a CNAME that the resolver did not follow', async () => {
    const checked = check((name) => [{ answers: [name === NAME ? cname(NAME, 'b.test') : txt('b.test')] }]);
    await expect(checked).resolves.toBeUndefined();
  });

  it.each([
    ['of another name', [txt('other.test')]],
    ['behind a CNAME of another name', [cname('unrelated.test', 'other.test'), txt('other.test')]],
    ['beside the chain', [cname(NAME, 'b.test'), txt('other.test')]],
    ['of another class', [{ ...txt(NAME), class: 'CH' } as Answer]],
    ['in a CNAME loop', [cname(NAME, 'b.test'), cname('b.test', NAME), txt('b.test')]],
  ])('rejects a TXT record %s', async (_, answers) => {
    await expect(check(() => [{ answers }])).rejects.toThrow(`no TXT record was found at ${NAME}`);
  });

  it('ignores responses to other queries', async () => {
    const forged: Packet = { questions: [{ type: 'TXT', name: 'other.test' }], answers: [txt(NAME)] };
    await expect(check(() => [forged, { answers: [] }])).rejects.toThrow('ENODATA');
  });

  it('fails where TCP breaks off after a truncated response', async () => {
    const port = await freePort();
    const server = createServer((socket) => socket.resume().end(Buffer.of(0, 40, 1))).listen(port, '127.0.0.1');
    cleanups.push(() => server.close());
    const address = await resolver(() => [{ flags: TRUNCATED_RESPONSE, answers: [txt(NAME)] }], port);
    await expect(checkDns(proof, rules(address), signal)).rejects.toThrow('no TXT record was found');
  });

  it('reads from a real name server a record set that needs TCP, behind a CNAME to another zone', async () => {
    const filler = Array.from({ length: 30 }, (_, index) => `proof TXT "${String(index)}${'x'.repeat(100)}"`);
    const knot = await runKnot({
      'shop.test': ['_acme-challenge.www CNAME proof.other.test.'],
      'other.test': [...filler, `proof TXT "${digest}"`],
    });
    cleanups.push(() => knot.program.remove());
    await expect(checkDns(proof, rules(knot.address), signal)).resolves.toBeUndefined();
  });
});

it('http-01 and tls-alpn-01 take no address of another name', async () => {
  const address = await resolver(() => [{ answers: [{ type: 'A', name: 'other.test', data: '192.0.2.1' }] }]);
  await expect(addressOf('www.shop.test', rules(address), signal)).rejects.toThrow('no address was found');
});

it('a machine with IPv6 alone validates at the IPv6 address of a name that has both', async () => {
  const answers: Answer[] = [
    { type: 'A', name: 'www.shop.test', data: '192.0.2.1' },
    { type: 'AAAA', name: 'www.shop.test', data: '2001:db8::1' },
  ];
  const address = await resolver(() => [{ answers }]);
  const own = { address: '2001:db8::2', family: 'IPv6', internal: false, scopeid: 0 } as os.NetworkInterfaceInfo;
  const interfaces = jest.spyOn(os, 'networkInterfaces').mockReturnValue({ eth0: [own] });
  syncBuiltinESMExports();
  cleanups.push(() => interfaces.mockRestore(), syncBuiltinESMExports);
  expect(await addressOf('www.shop.test', rules(address), signal)).toBe('2001:db8::1');
});
