import { parseServerConfig } from './load-server-config.ts';
import type { ServerConfig } from './server-config.ts';

const LOOPBACK = String.raw`{{ GetAllInterfaces | include \"network\" \"127.0.0.1/8\" | attr \"address\" }}`;
const NOTHING = String.raw`{{ GetInterfaceIP \"^none$\" }}`;
const TCP = 'listener "tcp" { tls_disable = true }';

const parsed = (text: string): ServerConfig => parseServerConfig(`storage "inmem" {}\n${text}`, 'f.hcl');
const tcp = (lines: string): string => `listener "tcp" { tls_disable = true ${lines} }`;

describe('addresses', () => {
  it('may be templates, and cluster_addr needs no scheme', () => {
    const config = parsed(`${tcp(`address = "${LOOPBACK}:1" cluster_address = "${LOOPBACK}:2"`)}
      api_addr = "http://${LOOPBACK}:1" cluster_addr = "${LOOPBACK}:2"`);
    expect(config).toMatchObject({
      listeners: [{ address: '127.0.0.1:1', clusterAddress: '127.0.0.1:2' }],
      apiAddr: 'http://127.0.0.1:1',
      clusterAddr: 'https://127.0.0.1:2',
    });
  });

  it('may be in the storage block, where the top level has none', () => {
    const storage = 'storage "file" { path = "d" redirect_addr = "http://a:1" cluster_addr = "https://a:2" }';
    const config = parseServerConfig(`${storage} ${TCP} cluster_addr = "https://b:2"`);
    expect(config).toMatchObject({ apiAddr: 'http://a:1', clusterAddr: 'https://b:2', notes: [] });
  });
});

describe('server settings', () => {
  it.each([
    [tcp(`address = "${NOTHING}:8200"`), /^f\.hcl:2:\d+: address: the address template matches no address/],
    [`${TCP} api_addr = "https://[${NOTHING}]:8200"`, /api_addr: the address template matches no address/],
    [`${TCP} api_addr = "https://${LOOPBACK} ${LOOPBACK}"`, /more than one address/],
    [`${TCP} cluster_addr = "{{ GetPrivateIp }}:1"`, /cluster_addr: invalid address template.*GetPrivateIp/],
    [tcp('chroot_namespace = "a/../b"'), /chroot_namespace: expected the path of a namespace/],
    [tcp('max_json_token = "many"'), /max_json_token: expected an integer/],
    ['listener "unix" { socket_mode = "rw" }', /socket_mode: expected an octal mode/],
    ['listener "unix" { socket_user = "no-such-user" }', /there is no user "no-such-user"/],
    [`listener "unix" { address = "/${'a'.repeat(107)}" }`, /at most 107 bytes/],
  ])('are rejected: %s', (text, message) => {
    expect(() => parsed(text)).toThrow(message);
  });

  it.each([
    [tcp('x_forwarded_for_client_cert_header = "X"'), /needs x_forwarded_for_authorized_addrs/],
    [
      tcp(`x_forwarded_for_authorized_addrs = "::1" x_forwarded_for_client_cert_header = "X"
        x_forwarded_for_client_cert_header_decoders = "URL,ROT13"`),
      /decoders must be among/,
    ],
    ['listener "unix" { tls_cert_file = "c.pem" }', /has no TLS/],
    [`${TCP} enable_unauthenticated_access = ["unseal"]`, /for "unseal"/],
    [`${TCP} remove_irrevocable_lease_after = "1h"`, /minimum/],
  ])('are noted where they cannot work: %s', (text, reason) => {
    const { notes, listeners, irrevocableLeaseSecondsMax } = parsed(text);
    expect(notes.map((note) => note.reason)).toEqual([expect.stringMatching(reason)]);
    expect([listeners[0]?.forwardedFor?.certificateHeader, irrevocableLeaseSecondsMax]).toEqual([undefined, undefined]);
  });

  it('count as not set where a switch, number or duration is ""', () => {
    expect(parsed(`${tcp('max_request_size = ""')} ui = "" max_lease_ttl = ""`)).toEqual(parsed(TCP));
  });

  it('are read', () => {
    const config = parsed(`remove_irrevocable_lease_after = "2d" telemetry { statsite_address = "a:1" }
      listener "unix" { socket_mode = 0660 socket_user = "root" chroot_namespace = "/a/b" max_token_header_size = -1 }`);
    expect(config).toMatchObject({
      irrevocableLeaseSecondsMax: 172_800,
      telemetry: { statsiteAddress: 'a:1' },
      notes: [],
    });
    const socket = { path: '/run/vault.sock', mode: 0o660, uid: 0 };
    expect(config.listeners).toEqual([{ address: socket.path, socket, chrootNamespace: 'a/b/' }]);
  });
});

it('reads size limits and the disk reserve', () => {
  const config = parseServerConfig(
    `${TCP} storage "file" { path = "/data" min_free_space = 0 }
    max_cubbyhole_size = 2001 max_wrapped_size = 2002 max_metadata_size = 2003 max_mount_metadata_size = 2004
    max_idempotency_size = 2005`,
    'f.hcl',
  );
  expect(config).toMatchObject({
    storage: { minFreeSpace: 0 },
    sizeLimits: {
      cubbyholeBytes: 2001,
      wrappedBytes: 2002,
      metadataBytes: 2003,
      mountMetadataBytes: 2004,
      idempotencyBytes: 2005,
    },
  });
  expect(() => parsed(`${TCP} max_metadata_size = 0`)).toThrow('max_metadata_size: expected an integer from 1024');
});
