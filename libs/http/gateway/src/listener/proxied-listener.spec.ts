import { GET, open, opened, talk } from './open-listener.fixture.ts';

describe('a listener behind a proxy', () => {
  const rules = (
    behavior: 'use_always' | 'allow_authorized' | 'deny_unauthorized',
    authorizedAddrs: string[] = [],
  ) => ({
    proxyProtocol: { behavior, authorizedAddrs },
  });
  const LINE = 'PROXY TCP4 10.1.2.3 192.168.0.1 12345 443\r\n';
  const V2 = Buffer.from('0d0a0d0a000d0a515549540a2111000c0a010203c0a80001303901bb', 'hex');

  it.each([[[LINE + GET]], [[...(LINE + GET)]], [[V2, GET]], [[Buffer.concat([V2, Buffer.from(GET)])]]])(
    "knows the client's address however the header is split",
    async (pieces: readonly (string | Buffer)[]) => {
      expect(await talk(await open(rules('use_always')), pieces)).toContain('GET 10.1.2.3 12345;');
    },
  );

  it('rewrites LIST right behind a header', async () => {
    expect(await talk(await open(rules('use_always')), [LINE + GET.replace('GET', 'LIST')])).toContain('LINK 10.1.2.3');
  });

  it('serves without a header under the own address', async () => {
    expect(await talk(await open(rules('use_always')), [GET])).toContain('GET 127.0.0.1');
  });

  it('drops what strangers claim, or the strangers', async () => {
    expect(await talk(await open(rules('allow_authorized', ['10.0.0.0/8'])), [LINE + GET])).toContain('GET 127.0.0.1');
    expect(await talk(await open(rules('deny_unauthorized', ['10.0.0.0/8'])), [LINE + GET])).toBe('');
    for (const behavior of ['allow_authorized', 'deny_unauthorized'] as const)
      expect(await talk(await open(rules(behavior, ['127.0.0.1'])), [LINE + GET])).toContain('GET 10.1.2.3');
  });

  it('ends a connection whose header is malformed or does not come', async () => {
    expect(await talk(await open(rules('use_always')), [`PROXY nonsense\r\n${GET}`])).toBe('');
    expect(await talk(await open({ ...rules('use_always'), headerTimeoutMs: 30 }), ['PROXY TCP4 '])).toBe('');
  });

  it('has no patience with a request whose head does not come to an end', async () => {
    const port = await open({ ...rules('use_always'), headerTimeoutMs: 30 });
    expect(await talk(port, [`${LINE}GET /v1/x HTTP/1.1\r\nA: b\r\n`])).toMatch(/^HTTP\/1\.1 408 /);
  });

  it('closes although a header is under way', async () => {
    const port = await open(rules('use_always'));
    const heard = talk(port, ['PROXY ']);
    await new Promise((next) => setTimeout(next, 20));
    await opened.splice(0)[0]?.close(0);
    expect(await heard).toBe('');
  });
});
