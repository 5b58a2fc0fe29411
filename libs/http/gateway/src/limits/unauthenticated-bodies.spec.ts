import { connect } from 'node:net';
import type { Secret } from '@coffer/kernel';
import type { Rendered } from '@coffer/core-pipeline';
import { until } from '@coffer/testing';
import { BodyBudget } from './body-budget.ts';
import { ask, closeServers, serve } from '../serving.fixture.ts';

afterEach(closeServers);

const KNOWN = { 'x-vault-token': 'good' };

describe('a request', () => {
  it('with a large body waits for none that is served, and is refused where these leave no room; small ones pass', async () => {
    const bodies = new BodyBudget(150_000);
    const held = Promise.withResolvers<Rendered>();
    const served = await serve({ bodyBytesMax: 1_000_000 }, undefined, held.promise, bodies);
    const body = JSON.stringify({ a: 'x'.repeat(100_000) });
    const first = ask(served, 'POST', '/v1/a', KNOWN, body);
    await until(() => served.seen.length !== 0);
    const refused = await ask(served, 'POST', '/v1/b', KNOWN, body);
    expect([refused.status, refused.headers['retry-after'], refused.headers.connection]).toEqual([503, '1', 'close']);
    expect(refused.body).toContain('try again');
    const small = ask(served, 'POST', '/v1/small', {}, '{"a":1}');
    await until(() => served.seen.length !== 1);
    held.resolve({ status: 204, headers: {}, body: undefined });
    expect([(await first).status, (await small).status]).toEqual([204, 204]);
    await until(() => bodies.bytes === 0);
    expect((await ask(served, 'POST', '/v1/c', KNOWN, body)).status).toBe(204);
  });

  it('whose small body comes in many chunks is counted by these, until all of it is there', async () => {
    const bodies = new BodyBudget();
    const served = await serve({ bodyBytesMax: 1_000_000 }, undefined, new Promise(() => undefined), bodies);
    const socket = connect(served.port, '127.0.0.1').on('error', () => undefined);
    socket.setNoDelay().write('POST /v1/a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n');
    // Node joins the chunks that arrive together.
    for (let sent = 0; sent < 1000 && bodies.bytes <= 50_000; sent++) {
      socket.write('1\r\n \r\n');
      await new Promise((next) => setTimeout(next, 1));
    }
    expect(bodies.bytes).toBeGreaterThan(50_000);
    socket.write('0\r\n\r\n');
    await until(() => served.seen.length !== 0);
    expect(bodies.bytes).toBe(0);
    socket.destroy();
  });

  it('whose large body stalls gives way to those that come', async () => {
    const bodies = new BodyBudget(150_000);
    const served = await serve({ bodyBytesMax: 1_000_000 }, undefined, undefined, bodies);
    let heard = '';
    const stalling = connect(served.port, '127.0.0.1', () =>
      stalling.write(
        `POST /v1/a HTTP/1.1\r\nHost: x\r\nX-Vault-Token: a\r\nContent-Length: 110000\r\n\r\n${' '.repeat(100_000)}`,
      ),
    );
    stalling.on('data', (chunk: Buffer) => (heard += chunk.toString())).on('error', () => undefined);
    const ended = new Promise((resolve) => stalling.on('close', resolve));
    await until(() => bodies.bytes >= 100_000);
    const body = JSON.stringify({ a: 'x'.repeat(100_000) });
    expect((await ask(served, 'POST', '/v1/b', KNOWN, body)).status).toBe(200);
    await ended;
    expect(heard).toMatch(/^HTTP\/1\.1 503 /);
  });

  it('without a good token may send little; the token is looked at only where there is more', async () => {
    const asked: string[] = [];
    const isKnown = (token: Secret<string>): Promise<boolean> => {
      asked.push(token.reveal());
      return Promise.resolve(token.reveal() === 'good');
    };
    const served = await serve({ bodyBytesMax: 1_000_000 }, undefined, undefined, undefined, isKnown);
    const long = JSON.stringify({ a: 'x'.repeat(150_000) });
    const many = JSON.stringify({ a: Array.from({ length: 2000 }, () => 1) });
    const form = { 'content-type': 'application/x-www-form-urlencoded' };
    const fields = Array.from({ length: 2000 }, (_, at) => `f${String(at)}=1`).join('&');
    const chunked = { 'transfer-encoding': 'chunked' };
    const large: [Record<string, string>, string, number, string][] = [
      [{}, long, 413, '65536 bytes'],
      [chunked, long, 413, '65536 bytes'],
      [{}, many, 400, '1000 members'],
      [form, fields, 400, '1000 members'],
    ];
    for (const [headers, body, status, text] of large) {
      const refused = await ask(served, 'POST', '/v1/a', headers, body);
      expect([refused.status, refused.body]).toEqual([status, expect.stringContaining(text)]);
      // Programs log in again then, as they do after a small request.
      const ended = await ask(served, 'POST', '/v1/a', { ...headers, 'x-vault-token': 'ended' }, body);
      expect([ended.status, ended.body]).toEqual([403, expect.stringContaining('permission denied')]);
    }
    expect(served.seen).toEqual([]);
    asked.length = 0;
    expect((await ask(served, 'POST', '/v1/a', KNOWN, '{"a":1}')).status).toBe(200);
    expect(asked).toEqual([]);
    for (const body of [long, many]) expect((await ask(served, 'POST', '/v1/a', KNOWN, body)).status).toBe(200);
    expect((await ask(served, 'POST', '/v1/a', { ...KNOWN, 'transfer-encoding': 'chunked' }, long)).status).toBe(200);
    expect((await ask(served, 'POST', '/v1/a', { ...KNOWN, ...form }, fields)).status).toBe(200);
    expect(asked).toEqual(['good', 'good', 'good', 'good']);
  });

  it('may send as much as a login path allows, with a length or in chunks', async () => {
    const served = await serve({ bodyBytesMax: 1_000_000 });
    const bodyOf = (length: number): string => JSON.stringify({ jwt: 'x'.repeat(length) });
    for (const headers of [{}, { 'transfer-encoding': 'chunked' }]) {
      expect((await ask(served, 'POST', '/v1/login', headers, bodyOf(90_000))).status).toBe(200);
      const rejected = await ask(served, 'POST', '/v1/login', headers, bodyOf(200_000));
      expect([rejected.status, rejected.body]).toEqual([413, expect.stringContaining('100000 bytes')]);
    }
  });

  it('is told that its token has ended, however much of its body is still to come', async () => {
    const served = await serve({ bodyBytesMax: 1 << 25 }, undefined, undefined, undefined, () =>
      Promise.resolve(false),
    );
    const body = JSON.stringify({ a: 'x'.repeat(30_000_000) });
    for (let time = 0; time < 3; time++)
      expect((await ask(served, 'POST', '/v1/a', { 'x-vault-token': 'ended' }, body)).status).toBe(403);
  });
});

describe('a connection', () => {
  it('is trusted from the first request on that is served with a good token, and never breaks over it', async () => {
    const trusted: string[] = [];
    const forwardedFor = {
      authorizedCidrs: ['127.0.0.1'],
      hopSkips: 0,
      rejectNotPresent: false,
      rejectNotAuthorized: false,
    };
    const isKnown = (token: Secret<string>): Promise<boolean> => Promise.resolve(token.reveal() === 'good');
    const served = await serve({ forwardedFor }, undefined, undefined, undefined, isKnown, (path) => ({
      trusted: trusted.length > 0,
      trust: () => void trusted.push(path),
    }));
    await ask(served, 'GET', '/v1/none');
    await ask(served, 'GET', '/v1/invented', { 'x-vault-token': 'invented' });
    // The address is not looked at by then.
    expect((await ask(served, 'GET', '/v1/a//b', { ...KNOWN, 'x-forwarded-for': 'nonsense' })).status).toBe(307);
    await ask(served, 'GET', '/v1/known', KNOWN);
    await ask(served, 'GET', '/v1/again', KNOWN);
    expect(trusted).toEqual(['/v1/known']);
  });

  it('is trusted as soon as its token was found good, where the body that comes in is a large one', async () => {
    const trusted: string[] = [];
    const isKnown = (token: Secret<string>): Promise<boolean> => Promise.resolve(token.reveal() === 'good');
    const answer = { status: 500, headers: {}, body: undefined };
    const limits = { bodyBytesMax: 1_000_000 };
    const served = await serve(limits, undefined, answer, undefined, isKnown, (path) => ({
      trusted: false,
      trust: () => void trusted.push(path),
    }));
    const body = JSON.stringify({ a: 'x'.repeat(100_000) });
    await ask(served, 'POST', '/v1/small', KNOWN, '{}');
    await ask(served, 'POST', '/v1/invented', { 'x-vault-token': 'invented' }, body);
    await ask(served, 'POST', '/v1/large', KNOWN, body);
    expect(trusted).toEqual(['/v1/large']);
  });
});
