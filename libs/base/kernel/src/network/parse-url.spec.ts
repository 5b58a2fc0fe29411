import { isUrl, parseUrl } from './parse-url.ts';

const LONG = 'é'.repeat(301);

describe('parseUrl', () => {
  it.each([
    `http://${LONG}`,
    `HTTPS://${LONG}/a`,
    ` \0ht\ttp:\n//${LONG}`,
    `http:${LONG}`,
    `wss:\\/\\/${LONG}?a`,
    `ftp://ann@b@${LONG}#@a`,
    `http://${LONG}\\@a`,
    `file://${LONG}/a`,
    `http://${'%C3%A9'.repeat(51)}`,
  ])('reads no longer host than there is, however it is written (%#)', (text) => {
    expect(URL.canParse(text)).toBe(true);
    expect([parseUrl(text), isUrl(text)]).toEqual([undefined, false]);
  });

  it.each([
    `https://${'a.'.repeat(126)}a:8200/`,
    `https://ann:${LONG}@bücher.example/${LONG}?${LONG}#${LONG}`,
    `postgresql://${'host-1,'.repeat(100)}host-2/db`,
    `urn:${LONG}`,
  ])('reads all else as Node does (%#)', (text) => {
    expect(parseUrl(text)?.href).toBe(new URL(text).href);
  });

  it.each(['', 'a', 'http://'])('finds none in %j', (text) => {
    expect(parseUrl(text)).toBeUndefined();
  });
});
