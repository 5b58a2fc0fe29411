import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { RequestListener, Server } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { freePort, withSwitchingServer } from '@coffer/testing';
import { TestAuthority } from '@coffer/testing/databases';
import { httpClient } from './http-client.ts';
import type { HttpClientOptions } from './http-client.ts';
import { readJson, readJsonList } from './read-json.ts';

describe('httpClient', () => {
  let server: Server | undefined;

  async function portOf(made: Server): Promise<string> {
    server = made;
    await new Promise<void>((resolve) => made.listen(0, '127.0.0.1', resolve));
    return String((made.address() as AddressInfo).port);
  }

  const serving = async (listener: RequestListener) => `http://127.0.0.1:${await portOf(createServer(listener))}`;

  const get = (url: string, options?: HttpClientOptions) => httpClient(options).send({ url });

  afterEach(() => {
    server?.closeAllConnections();
    server?.close();
  });

  it('reaches no private address for who may not, whether by its name or not', async () => {
    const url = await serving((_, response) => response.end('hello'));
    const refused = /: no public address was found for (127.0.0.1|localhost|nowhere.invalid|::1)$/;
    for (const host of ['127.0.0.1', 'localhost', 'nowhere.invalid', '[::1]'])
      await expect(get(url.replace('127.0.0.1', host), { publicBut: ['10.0.0.0/8'] })).rejects.toThrow(refused);
    for (const host of ['127.0.0.1', 'localhost'])
      expect((await get(url.replace('127.0.0.1', host), { publicBut: ['127.0.0.0/8'] })).status).toBe(200);
  });

  it('gives up a server that switches to another protocol', async () => {
    await expect(withSwitchingServer((port) => get(`http://127.0.0.1:${String(port)}`))).rejects.toThrow(
      'switched protocols',
    );
  });

  it('sends method, headers and body, and reads the object that comes back', async () => {
    const url = await serving((request, response) => {
      request.setEncoding('utf8').on('data', (body: string) => {
        response.end(JSON.stringify({ method: request.method, type: request.headers['content-type'], body }));
      });
    });
    const headers = { 'content-type': 'text/plain' };
    const answer = await httpClient().send({ url, method: 'POST', headers, body: 'hello' });
    expect(readJson(answer, 'the echo')).toEqual({ method: 'POST', type: 'text/plain', body: 'hello' });
    const removal = await httpClient().send({ url, method: 'DELETE', headers, body: 'wörld' });
    expect(readJson(removal, 'the echo')).toEqual({ method: 'DELETE', type: 'text/plain', body: 'wörld' });
  });

  it('trusts the authorities that it was given, and no others', async () => {
    const authority = await TestAuthority.create();
    const { certFile, keyFile } = await authority.issue('issuer');
    const tls = { cert: readFileSync(certFile), key: readFileSync(keyFile) };
    const url = `https://127.0.0.1:${await portOf(createSecureServer(tls, (_, response) => response.end('{}')))}`;
    expect((await get(url, { caPem: readFileSync(authority.caFile, 'utf8') })).status).toBe(200);
    await expect(get(url)).rejects.toThrow(/unable to get local issuer certificate: configure the .* CA[^;]*$/);
    authority.remove();
  });

  it('shows a certificate of its own, and takes any of the server only where it is told to', async () => {
    const authority = await TestAuthority.create();
    const { certFile, keyFile } = await authority.issue('issuer');
    const pair = { certPem: readFileSync(certFile, 'utf8'), keyPem: readFileSync(keyFile, 'utf8') };
    const tls = { cert: pair.certPem, key: pair.keyPem, ca: readFileSync(authority.caFile), requestCert: true };
    const url = `https://127.0.0.1:${await portOf(createSecureServer(tls, (_, response) => response.end('{}')))}`;
    await expect(get(url, { clientCertificate: pair })).rejects.toThrow(/certificate/);
    await expect(get(url, { trustsAnybody: true })).rejects.toThrow(/certificate required|socket|ECONNRESET/);
    expect((await get(url, { trustsAnybody: true, clientCertificate: pair })).status).toBe(200);
    authority.remove();
  });

  it('wants one of the names that it was given, in place of that in the URL', async () => {
    const authority = await TestAuthority.create();
    const { certFile, keyFile } = await authority.issue('issuer', 'issuer.example');
    const tls = { cert: readFileSync(certFile), key: readFileSync(keyFile) };
    const url = `https://127.0.0.1:${await portOf(createSecureServer(tls, (_, response) => response.end('{}')))}`;
    const caPem = readFileSync(authority.caFile, 'utf8');
    expect((await get(url, { caPem, serverNames: ['other.example', 'issuer.example'] })).status).toBe(200);
    await expect(get(url, { caPem, serverNames: ['other.example'] })).rejects.toThrow('other.example');
    await expect(get(url, { caPem })).rejects.toThrow('127.0.0.1');
    authority.remove();
  });

  it('does not follow redirects', async () => {
    const url = await serving((_, response) => {
      response.writeHead(302, { location: 'http://127.0.0.1:1/' }).end();
    });
    expect((await get(url)).status).toBe(302);
  });

  it('names the host of a server that is away', async () => {
    const port = String(await freePort());
    await expect(get(`http://127.0.0.1:${port}/keys`)).rejects.toThrow(`127.0.0.1:${port}: connect ECONNREFUSED`);
  });

  it('gives up a server that never finishes its answer', async () => {
    const url = await serving((_, response) => {
      response.write('{');
    });
    await expect(get(url, { timeoutMs: 200 })).rejects.toThrow('no response within 0.2 s');
  });

  it('refuses an answer that is too long', async () => {
    const url = await serving((_, response) => {
      response.end('x'.repeat(2000));
    });
    await expect(get(url, { answerBytesMax: 1000 })).rejects.toThrow('the response has more than 1000 bytes');
  });

  it.each(['file:///etc/passwd', 'issuer.example', ''])('refuses %j', async (url) => {
    await expect(get(url)).rejects.toMatchObject({ code: 'bad-request' });
  });
});

describe('readJson', () => {
  const answer = (status: number, text: string) => ({ status, headers: {}, body: new TextEncoder().encode(text) });

  it.each([
    [500, '{}', 'the keys: the server responded with status 500'],
    [200, '[1]', 'not a JSON object'],
    [200, '<html>', 'not a JSON object'],
  ])('refuses status %d with %s', (status, text, message) => {
    expect(() => readJson(answer(status, text), 'the keys')).toThrow(message);
  });

  it.each([
    [500, '[]', 'the groups: the server responded with status 500'],
    [200, '{}', 'not a JSON array'],
    [200, '<html>', 'not a JSON array'],
  ])('refuses status %d with %s for a list', (status, text, message) => {
    expect(() => readJsonList(answer(status, text), 'the groups')).toThrow(
      expect.objectContaining({ code: 'outside-failed', message: expect.stringContaining(message) as string }),
    );
    expect(readJsonList(answer(200, '[1]'), 'the groups')).toEqual([1]);
  });
});
