import { RequestError } from '@coffer/sdk';
import type { Request, Response, TokenAuth } from '@coffer/sdk';
import { loopIterationsDuring } from '@coffer/testing';
import { render } from './render.ts';
import type { Rendered } from './outcome.ts';

const request = { id: 'r1', operation: 'update' } as unknown as Request;
const rendered = (response: Response): Record<string, unknown> => {
  const { body } = render(request, { kind: 'answered', response, warnings: [], mountType: 'system' }) as Rendered;
  return JSON.parse(String(body)) as Record<string, unknown>;
};

describe('an answer that has its data at the top level, too', () => {
  it('has the members there', () => {
    const data = { keys: ['a'], options: null };
    expect(rendered({ alsoAtTopLevel: true, data })).toMatchObject({ request_id: 'r1', data, ...data });
    expect(rendered({ data })).not.toHaveProperty('keys');
  });

  it('keeps its own members, whatever the data is named', () => {
    const data = { data: ['deny'], auth: ['root'], request_id: 'x', other: ['read'] };
    expect(rendered({ alsoAtTopLevel: true, data })).toMatchObject({
      request_id: 'r1',
      auth: null,
      data,
      other: ['read'],
    });
  });
});

describe('an answer', () => {
  it('says that it gives a token, and only where it does', () => {
    const answered = { kind: 'answered', response: { data: { auth: 'x' } }, warnings: [], mountType: 'kv' } as const;
    expect(render(request, { ...answered, auth: { clientToken: 't' } as TokenAuth })).toHaveProperty(
      'givesToken',
      true,
    );
    expect(render(request, answered)).not.toHaveProperty('givesToken');
  });
});

describe('the headers of an answer', () => {
  const answered = (response: Response | undefined, operation = 'read') =>
    render({ id: 'r1', operation } as unknown as Request, {
      kind: 'answered',
      response,
      warnings: [],
      mountType: 'pki',
    }) as Rendered;

  it('are the handler’s where it has its own, in whatever case', () => {
    const headers = { 'Cache-Control': 'max-age=3600', 'Replay-Nonce': 'n' };
    const expected = { 'cache-control': 'max-age=3600', 'replay-nonce': 'n' };
    expect(answered({ data: {}, headers }).headers).toEqual({ 'content-type': 'application/json', ...expected });
    const raw = { status: 200, contentType: 'application/pkix-crl', body: 'crl', headers };
    expect(answered({ raw }).headers).toEqual({ 'content-type': 'application/pkix-crl', ...expected });
  });

  it('say nothing of where it ends', () => {
    const headers = { 'Content-Length': '1', 'transfer-encoding': 'chunked', Connection: 'close' };
    expect(Object.keys(answered({ data: {}, headers }).headers)).toEqual(['cache-control', 'content-type']);
  });

  it('are all that there is to a HEAD: 200 with them, 404 without an answer', () => {
    expect(answered({ headers: { 'replay-nonce': 'n' } }, 'head')).toMatchObject({
      status: 200,
      headers: { 'replay-nonce': 'n' },
      body: undefined,
    });
    expect(answered(undefined, 'head')).toMatchObject({ status: 404, body: undefined });
  });
});

describe('an error', () => {
  it('has the form of its protocol where it brings one', () => {
    const raw = { status: 400, contentType: 'application/problem+json', body: '{}', headers: { 'Replay-Nonce': 'n' } };
    const error = new RequestError('bad-request', 'no', { raw });
    expect(render(request, { kind: 'failed', error })).toEqual({
      status: 400,
      headers: { 'cache-control': 'no-store', 'content-type': 'application/problem+json', 'replay-nonce': 'n' },
      body: '{}',
    });
  });
});

describe('a large response', () => {
  it('is written in slices', async () => {
    const data = { keys: Array.from({ length: 1000 }, () => 'é'.repeat(1000)) };
    let body: Rendered['body'];
    const iterations = await loopIterationsDuring(async () => {
      ({ body } = await render(request, { kind: 'answered', response: { data }, warnings: [], mountType: 'kv' }));
    });
    expect(iterations).toBeGreaterThan(5);
    expect(JSON.parse(String(body))).toMatchObject({ data, mount_type: 'kv' });
  });
});

describe('a warning', () => {
  const warned = (operation: Request['operation'], response: Response | undefined, warnings: string[]): Rendered =>
    render({ id: 'r1', operation }, { kind: 'answered', response, warnings, mountType: 'kv' }) as Rendered;

  it.each<[Request['operation'], Response | undefined]>([
    ['update', undefined],
    ['delete', {}],
    ['update', { status: 204 }],
    ['read', undefined],
    ['list', undefined],
    ['head', undefined],
    ['read', { bare: true, data: { a: 1 } }],
    ['read', { raw: { status: 200, contentType: 'text/plain', body: 'a' } }],
  ])('adds only a header to %s with %j', (operation, response) => {
    const plain = warned(operation, response, []);
    const headers = { ...plain.headers, 'x-coffer-warning': 'a%0A | b' };
    expect(warned(operation, response, ['a\n', 'b'])).toEqual({ ...plain, headers });
  });

  it.each<Response>([{ data: {} }, { warnings: ['a'] }])('is in the envelope of %j', (response) => {
    const { status, headers, body } = warned('update', response, ['a']);
    expect([status, headers['x-coffer-warning']]).toEqual([200, undefined]);
    expect(JSON.parse(String(body))).toMatchObject({ warnings: ['a'] });
  });
});
