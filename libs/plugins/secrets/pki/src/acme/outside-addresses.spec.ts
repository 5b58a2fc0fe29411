import { TestNameServer } from '@coffer/testing';
import { addressOf } from './outside-addresses.ts';

const { signal } = new AbortController();
const rules = { dns_resolver: '', allowed_internal_addresses: ['10.1.0.0/16'] };

it.each(['8.8.8.8', '1.1.1.1', '223.255.255.1', '172.32.0.1', '2606:4700:4700::1111', '10.1.2.3', '::ffff:808:808'])(
  'asks %s, which is public or allowed',
  async (address) => {
    expect(await addressOf(address, rules, signal)).toBe(address);
  },
);

it.each([
  '10.2.0.1',
  '127.0.0.1',
  '169.254.169.254',
  '255.255.255.255',
  '::1',
  '::127.0.0.1',
  '::ffff:127.0.0.1',
  '::ffff:a9fe:a9fe',
  '64:ff9b::7f00:1',
  '2002:7f00:1::1',
  'fd00::1',
  'fe80::1',
  'fec0::1',
])('does not ask %s, which strangers may not reach', async (address) => {
  await expect(addressOf(address, rules, signal)).rejects.toThrow(address);
});

it('finds a public address of a name', async () => {
  const names = await TestNameServer.open();
  names.hosts.set('www.example.com', '93.184.215.14');
  expect(await addressOf('www.example.com', { ...rules, dns_resolver: names.address }, signal)).toBe('93.184.215.14');
  names.close();
});

describe('the IP ranges for challenges', () => {
  const ranges = {
    ...rules,
    challenge_permitted_ip_ranges: ['10.1.0.0/20'],
    challenge_excluded_ip_ranges: ['10.1.1.0/24', '10.1.2.2'],
  };

  it('admit an address that is permitted and not excluded', async () => {
    expect(await addressOf('10.1.2.3', ranges, signal)).toBe('10.1.2.3');
  });

  it.each(['10.1.1.1', '::ffff:10.1.1.1', '10.1.2.2', '10.1.16.1', '8.8.8.8'])('keep %s out', async (address) => {
    await expect(addressOf(address, ranges, signal)).rejects.toThrow('outside the IP ranges');
  });

  it('hold for the addresses of a name', async () => {
    const names = await TestNameServer.open();
    names.hosts.set('www.example.com', '10.1.1.1');
    const found = addressOf('www.example.com', { ...ranges, dns_resolver: names.address }, signal);
    await expect(found).rejects.toThrow('within its IP ranges for challenges');
    names.close();
  });
});
