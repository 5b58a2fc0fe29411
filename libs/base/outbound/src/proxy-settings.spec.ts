import { fixedProxy, proxyFromEnvironment } from './proxy-settings.ts';

const isProxied = (noProxy: string, host: string, port = 443): boolean =>
  proxyFromEnvironment({ HTTPS_PROXY: 'proxy:3128', NO_PROXY: noProxy }).proxyFor(true, host, port) !== undefined;

describe('NO_PROXY', () => {
  it.each([
    ['*', ['example.com', '192.0.2.1'], []],
    ['example.com', ['example.com', 'a.b.EXAMPLE.com'], ['badexample.com', 'example.com.evil.test']],
    ['.example.com', ['a.example.com'], ['example.com']],
    ['*.example.com', ['a.example.com'], ['example.com']],
    [' a.test , B.test,,', ['a.test', 'b.test'], ['c.test']],
    ['example.com:443', ['example.com'], []],
    ['example.com:80', [], ['example.com']],
    ['10.0.0.0/8,2001:db8::/32', ['10.9.8.7', '::ffff:10.0.0.1', '2001:db8::1'], ['11.0.0.1', '2001:db9::1', 'a.test']],
    ['192.0.2.1,[2001:db8::1]:443,2001:db8:0::2', ['192.0.2.1', '2001:db8::1', '2001:db8::2'], ['192.0.2.10']],
    ['192.0.2.1:80,[2001:db8::1]:80', [], ['192.0.2.1', '2001:db8::1']],
    ['bücher.test', ['xn--bcher-kva.test'], []],
    ['10.0.0.0/33,.2.1,:443,.', [], ['10.0.0.0', '192.0.2.1', 'a.test', 'a.test.']],
  ])('%j', (list, direct, proxied) => {
    expect([...direct, ...proxied].filter((host) => isProxied(list, host))).toEqual(proxied);
  });

  it.each([
    'localhost',
    '127.8.0.1',
    '::1',
    '169.254.169.254',
    '169.254.170.23',
    'fd00:ec2::254',
    'metadata.google.internal',
  ])('need not name %s', (host) => {
    expect(isProxied('', host)).toBe(false);
  });
});

describe('the proxy variables', () => {
  it('apply to their own scheme, in upper case before lower case', () => {
    const settings = proxyFromEnvironment({ HTTP_PROXY: 'upper', http_proxy: 'lower', HTTPS_PROXY: '' });
    expect(settings.proxyFor(false, 'a.test', 80)?.host).toBe('upper');
    expect(settings.proxyFor(true, 'a.test', 443)).toBeUndefined();
    const lower = proxyFromEnvironment({ HTTPS_PROXY: '', https_proxy: 'lower', no_proxy: 'b.test' });
    expect(['a.test', 'b.test'].map((host) => lower.proxyFor(true, host, 443)?.host)).toEqual(['lower', undefined]);
  });

  it.each([
    ['proxy:3128', { protocol: 'http:', host: 'proxy', port: 3128 }],
    ['https://[2001:db8::1]/', { protocol: 'https:', host: '2001:db8::1', port: 443 }],
    ['socks5h://proxy', { protocol: 'socks5:', host: 'proxy', port: 1080 }],
    ['http://CORP%5Cann:p%40ss%@proxy', { port: 80, credentials: { username: 'CORP\\ann', password: 'p@ss%' } }],
  ])('may be %s', (url, proxy) => {
    expect(fixedProxy(url, '').proxyFor(true, 'localhost', 443)).toMatchObject(proxy);
  });

  it.each(['ftp://ann:secret@proxy', 'http://', 'ann:secret@proxy:port'])('may not be %s', (url) => {
    expect(() => fixedProxy(url, 'VAULT_PROXY_ADDR').proxyFor(true, 'a.test', 443)).toThrow(
      /^invalid proxy address in VAULT_PROXY_ADDR: expected an http, https or socks5 URL, or host:port$/,
    );
  });
});
