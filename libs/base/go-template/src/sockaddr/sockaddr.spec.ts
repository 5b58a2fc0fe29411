import { parseNetwork } from './ip-network.ts';
import { renderSockaddr } from './sockaddr.ts';

const ADDRESSES = [
  'lo 127.0.0.1/8',
  'lo ::1/128',
  'docker0 172.17.0.1/16',
  'eth0 fe80::1/64',
  'eth0 fd00::10/64',
  'eth0 fd00::9:1/64',
  'eth0 10.0.0.10/24',
  'eth1 9.1.2.3/24',
].map((line) => {
  const [name = '', network = ''] = line.split(' ');
  const flags = name === 'lo' ? ['up', 'loopback'] : ['up', 'broadcast', 'multicast'];
  return { ...parseNetwork(network), name, flags, isDefault: name === 'eth0' };
});

const sockaddr = (text: string): string => renderSockaddr(`{{ ${text} }}`, ADDRESSES);

describe('sockaddr', () => {
  it.each([
    ['GetPrivateIP', '10.0.0.10'],
    ['GetPrivateIPs', '172.17.0.1 10.0.0.10 fd00::10 fd00::9:1'],
    ['GetPublicIP', '9.1.2.3'],
    ['GetInterfaceIP "^eth0$"', '10.0.0.10'],
    ['GetInterfaceIP "lo"', ''],
    ['GetInterfaceIPs "lo"', '127.0.0.1 ::1'],
    ['GetAllInterfaces | include "network" "172.16.0.0/12|9.0.0.0/8" | join "name" ","', 'docker0,eth1'],
    ['GetAllInterfaces | include "type" "IPv4" | sort "address" | limit 2 | join "address" " "', '9.1.2.3 10.0.0.10'],
    ['GetDefaultInterfaces | sort "-type,-address" | join "address" " "', 'fe80::1 fd00::9:1 fd00::10 10.0.0.10'],
    ['GetAllInterfaces | exclude "flag" "loopback" | exclude "rfc" "1918" | attr "address"', 'fe80::1'],
    ['GetPrivateInterfaces | include "name" "none" | attr "address"', ''],
    ['. | include "flags" "up|loopback" | join "address" " "', '127.0.0.1 ::1'],
    ['. | include "flags" "link-local unicast|loopback" | join "address" " "', '127.0.0.1 ::1 fe80::1'],
    ['. | exclude "flags" "global unicast" | join "string" " "', '127.0.0.1/8 ::1 fe80::1/64'],
    ['. | include "rfc" "4193" | include "size" "64" | join "address" " "', 'fd00::10 fd00::9:1'],
    ['. | unique "name" | offset -2 | join "address" " "', 'fe80::1 9.1.2.3'],
    ['. | offset "7" | attr "name"', 'eth1'],
    [
      '. | limit 2 | math "address" "-4" | join "string" " "',
      '126.255.255.253/8 ffff:ffff:ffff:ffff:ffff:ffff:ffff:fffd',
    ],
    ['. | limit 3 | math "network" "-1" | join "address" " "', '127.255.255.255 ::1 172.17.255.255'],
    ['. | offset 2 | math "network" "+70000" | attr "address"', '172.17.17.112'],
    ['. | offset 2 | math "mask" "12" | attr "string"', '172.16.0.0/12'],
    ['range . | limit 2 }}{{ Attr "network" . }} {{ .Name }};{{ end', '127.0.0.0 lo;::1 lo;'],
  ])('%s', (text, expected) => {
    expect(sockaddr(text)).toBe(expected);
  });

  it.each([
    ['first_usable', '10.0.0.1 fd00::'],
    ['last_usable', '10.0.0.254 fd00::ffff:ffff:ffff:ffff'],
    ['netmask', '255.255.255.0 ffff:ffff:ffff:ffff::'],
    ['hex', '0a00000a fd000000000000000000000000000010'],
    ['size', '256 18446744073709551616'],
    ['type', 'IPv4 IPv6'],
  ])('has the attribute %s', (name, expected) => {
    expect(sockaddr(`GetPrivateInterfaces | limit 2 | join "${name}" " "`)).toBe(expected);
  });

  it.each([
    ['GetAllInterfaces | include "colour" "1"', 'selector: expected one of address, flag'],
    ['GetAllInterfaces | include "network" "10.0.0.0/33"', 'network: expected one such as'],
    ['GetAllInterfaces | math "address" "1"', 'with its sign'],
    ['GetAllInterfaces | offset 9', 'within the 8 addresses'],
    ['GetAllInterfaces | join "broadcast" " "', 'attribute: expected one of'],
    ['Attr "name" 1', 'expected addresses'],
    ['GetPrivateIp', 'not defined'],
  ])('rejects: %s', (text, message) => {
    expect(() => sockaddr(text)).toThrow(message);
  });
});
