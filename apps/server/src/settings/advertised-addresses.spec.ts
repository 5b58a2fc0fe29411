import { parseServerConfig } from '@coffer/config';
import { advertisedAddresses } from './advertised-addresses.ts';

const parse = (top: string, listener = '', storage = 'storage "inmem" {}') =>
  parseServerConfig(`${storage}\n${top}\nlistener "tcp" { tls_disable = true\n${listener} }`);

describe('addresses that Vault accepts', () => {
  it.each([
    ['vault:8200', 'http://vault:8200'],
    ['HTTPS://Vault:8200//', 'https://Vault:8200'],
    ['https://a.test/vault/', 'https://a.test/vault'],
    ['https://[::1]:443', 'https://[::1]:443'],
    ['http://fd00:10:244::5:8200', 'http://[fd00:10:244::5]:8200'],
    ['https://1:2:3:4:5:6:7:8/vault', 'https://[1:2:3:4:5:6:7:8]/vault'],
    ['unix:///run/vault.sock', 'unix:///run/vault.sock'],
  ])('api_addr %s', (text, apiAddress) => {
    expect(advertisedAddresses(parse(`api_addr = "${text}"`), {})).toMatchObject({ apiAddress });
    expect(advertisedAddresses(parse(''), { VAULT_API_ADDR: text })).toMatchObject({ apiAddress });
  });

  it.each(['a:8201', 'HTTP://a:8201/', 'tcp://a:8201', 'https://a:8201/vault/'])('cluster_addr %s', (text) => {
    const clusterAddress = 'https://a:8201';
    expect(advertisedAddresses(parse(`cluster_addr = "${text}"`), {})).toMatchObject({ clusterAddress });
    expect(advertisedAddresses(parse(''), { VAULT_CLUSTER_ADDR: text })).toMatchObject({ clusterAddress });
  });

  it.each([
    ['', '127.0.0.1:8200', '127.0.0.1:8201'],
    ['127.0.0.1:', '127.0.0.1:0', '127.0.0.1:0'],
    [':https', ':443', '0.0.0.0:444'],
    ['fd00::5:8200', '[fd00::5]:8200', '[fd00::5]:8201'],
    ['[localhost]:1', '[localhost]:1', 'localhost:2'],
    ['[fe80::1%eth0]:1', '[fe80::1%eth0]:1', '[fe80::1%eth0]:2'],
  ])('listener address %j', (text, address, clusterListenAddress) => {
    const config = parse('', `address = "${text}" cluster_address = ""`);
    const advertised = advertisedAddresses(config, {});
    expect([config.listeners[0]?.address, advertised.clusterListenAddress]).toEqual([address, clusterListenAddress]);
    expect(URL.canParse(advertised.clusterAddress)).toBe(true);
  });

  it('without cluster_addr, nodes of a database that listen everywhere are found at the host of api_addr', () => {
    const clusterAddress = (storage: string) =>
      advertisedAddresses(parse('api_addr = "http://[fd00::1]:8200"', 'address = ":8200"', storage), {}).clusterAddress;
    expect(clusterAddress('storage "consul" {}')).toBe('https://[fd00::1]:8201');
    expect(clusterAddress('storage "raft" { path = "a" }')).toBe('https://127.0.0.1:8201');
  });

  it('the IPv6 address of a pod as cluster address', () => {
    const { clusterAddress } = advertisedAddresses(parse(''), { VAULT_CLUSTER_ADDR: 'https://fd00::5:8201' });
    expect(clusterAddress).toBe('https://[fd00::5]:8201');
  });

  it('of proxies', () => {
    const list = '"10.0.0.1:80, [::1], 10.0.0.0/8"';
    const { listeners } = parse(
      '',
      `x_forwarded_for_authorized_addrs = ${list} proxy_protocol_authorized_addrs = ${list}
       proxy_protocol_behavior = "allow_authorized"`,
    );
    const plain = ['10.0.0.1', '::1', '10.0.0.0/8'];
    expect(listeners).toMatchObject([
      { forwardedFor: { authorizedCidrs: plain }, proxyProtocol: { authorizedAddrs: plain } },
    ]);
  });

  it.each([
    ['"raft" { path = "a" retry_join { leader_api_addr = "a:1" } }', { retryJoin: [{ leaderApiAddr: 'https://a:1' }] }],
    [
      '"raft" { path = "a" retry_join { leader_api_addr = "HTTP://a//" } }',
      { retryJoin: [{ leaderApiAddr: 'http://a' }] },
    ],
    [
      '"raft" { path = "a" retry_join { leader_api_addr = "" auto_join = "a" } }',
      { retryJoin: [{ autoJoin: { text: 'a' } }] },
    ],
    ['"consul" { address = "unix:///run/consul.sock" }', { address: 'unix:///run/consul.sock' }],
  ])('storage %s', (stanza, expected) => {
    expect(parse('', '', `storage ${stanza}`).storage).toMatchObject(expected);
  });
});
