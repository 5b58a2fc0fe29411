import { commonCidrs, inCidrs, parseCidr, sameCidr } from './cidr.ts';

describe('parseCidr', () => {
  it('reads addresses and blocks', () => {
    expect(parseCidr('10.0.0.0/8')).toEqual({ address: '10.0.0.0', prefixLength: 8, family: 'ipv4' });
    expect(parseCidr('10.0.0.1')).toMatchObject({ prefixLength: 32 });
    expect(parseCidr('::1')).toMatchObject({ prefixLength: 128, family: 'ipv6' });
    expect(parseCidr('fd00::/8')).toMatchObject({ prefixLength: 8 });
  });

  it.each([
    '',
    '/',
    '10.0.0.0/',
    '10.0.0.0/33',
    '::/129',
    '10.0.0.0/8/8',
    '10.0.0.0/-1',
    '10.0.0.0/a',
    '10.0.0',
    '010.0.0.1',
    'host',
    '10.0.0.0/ 8',
    ' 10.0.0.1',
  ])('refuses %j', (text) => {
    expect(parseCidr(text)).toBeUndefined();
  });
});

describe('inCidrs', () => {
  it.each<[string, readonly string[], boolean]>([
    ['10.1.2.3', ['10.0.0.0/8'], true],
    ['11.1.2.3', ['10.0.0.0/8'], false],
    ['10.1.2.3', ['192.168.0.0/16', '10.1.2.3'], true],
    ['10.1.2.4', ['10.1.2.3'], false],
    ['::ffff:10.1.2.3', ['10.0.0.0/8'], true],
    ['::ffff:11.1.2.3', ['10.0.0.0/8'], false],
    ['fd00::1', ['fd00::/8'], true],
    ['fe80::1', ['fd00::/8'], false],
    ['10.1.2.3', ['fd00::/8'], false],
    ['10.1.2.3', ['0.0.0.0/0'], true],
    ['::1', ['0.0.0.0/0'], false],
    ['8.8.8.8', ['::/0', '::/64', '::ffff:0:0/95'], false],
    ['8.8.8.8', ['::ffff:0:0/96'], true],
    ['8.8.8.8', ['::ffff:10.0.0.0/104'], false],
    ['::ffff:a01:203', ['10.0.0.0/8'], true],
    ['0:0:0:0:0:FFFF:10.1.2.3', ['10.0.0.0/8'], true],
    ['::ffff:a01:203', ['::/0'], false],
    ['::a01:203', ['10.0.0.0/8'], false],
    ['::10.1.2.3', ['10.0.0.0/8'], false],
    ['10.1.2.3', ['::10.1.2.3', '::10.0.0.0/104'], false],
    ['::a01:203', ['::10.1.2.3'], true],
    ['10.1.2.3', ['012.1.2.3', '0xa.1.2.3', '10.1.515', '167838211'], false],
    ['012.1.2.3', ['0.0.0.0/0'], false],
    ['fe80::1%eth0', ['fe80::/10'], true],
    ['fe80::1%br-0.7', ['fe80::1'], true],
    ['10.1.2.3', ['bad', '/run/socket'], false],
    ['10.1.2.3', [], false],
    ['', ['0.0.0.0/0'], false],
    ['not an address', ['0.0.0.0/0', '::/0'], false],
  ])('%s in %j: %s', (address, cidrs, want) => {
    expect(inCidrs(address, cidrs)).toBe(want);
  });
});

describe('commonCidrs', () => {
  it.each<[readonly string[], readonly string[], readonly string[] | undefined]>([
    [[], [], []],
    [['10.0.0.0/8'], [], ['10.0.0.0/8']],
    [[], ['10.0.0.0/8'], ['10.0.0.0/8']],
    [['10.0.0.0/8'], ['10.1.0.0/16', '::1'], ['10.1.0.0/16']],
    [
      ['10.1.2.3', '192.168.0.0/16'],
      ['10.0.0.0/8', '0.0.0.0/0'],
      ['10.1.2.3', '192.168.0.0/16'],
    ],
    [['10.0.0.0/8'], ['10.0.0.0/8'], ['10.0.0.0/8']],
    [['10.0.0.0/8'], ['11.0.0.0/8', 'fd00::/8'], undefined],
    [['0.0.0.0/0'], ['::/0'], undefined],
    [['nonsense'], ['nonsense'], undefined],
  ])('of %j and %j are %j', (some, others, common) => {
    expect(commonCidrs(some, others)).toEqual(common);
  });
});

describe('many blocks', () => {
  it('are compared soon with each other, and with many addresses', () => {
    const blocks = Array.from({ length: 20_000 }, (_, at) => `10.${String(at >> 8)}.${String(at & 255)}.0/24`);
    expect(commonCidrs(blocks, ['10.0.0.0/8', ...blocks.slice(1)])).toEqual(blocks);
    for (let at = 0; at < 10_000; at++) expect(inCidrs('11.0.0.1', blocks)).toBe(false);
    expect(inCidrs('10.78.31.7', blocks)).toBe(true);
  });
});

describe('sameCidr', () => {
  it.each([
    ['0.0.0.0/0', '1.2.3.4/0', '0.0.0.0/00'],
    ['10.1.2.3', '10.1.2.3/32', ' 10.1.2.3/032 '],
    ['2001:db8::/32', '2001:DB8:0:1::5/32', '2001:0db8::1.2.3.4/32'],
    ['::/0', 'fe80::1/0'],
  ])('is one text for %s and others', (...texts) => {
    expect(new Set(texts.map(sameCidr)).size).toBe(1);
  });

  it('tells other blocks apart, and leaves what is none', () => {
    const texts = ['0.0.0.0/0', '::/0', '0.0.0.0/1', '128.0.0.0/1', '::1', '1.2.3.4/33', 'x', '*'];
    expect(new Set(texts.map(sameCidr)).size).toBe(texts.length);
    expect(texts.slice(-3).map(sameCidr)).toEqual(texts.slice(-3));
  });
});
