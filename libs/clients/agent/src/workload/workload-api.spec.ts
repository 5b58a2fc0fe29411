import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Metadata, credentials, makeClientConstructor, status } from '@grpc/grpc-js';
import type { Client, ClientReadableStream, ServiceError } from '@grpc/grpc-js';
import { SignJWT } from 'jose';
import { ManualClock, until } from '@coffer/testing';
import { certify } from '@coffer/testing/certificates';
import type { WorkloadApiConfig } from '../config/agent-config.ts';
import { TestServer } from '../test-server.fixture.ts';
import { WorkloadApi } from './workload-api.ts';
import { WORKLOAD_SERVICE } from './workload-service.ts';
import type { X509Svid } from './workload-service.ts';

const ID = 'spiffe://example.org/api';
const HOUR_MS = 3_600_000;

type Unary = (request: object, metadata: Metadata, done: (error: ServiceError | null, answer?: object) => void) => void;
type Streamed = (request: object, metadata: Metadata) => ClientReadableStream<{ readonly svids: readonly X509Svid[] }>;
type Workloads = Client & {
  readonly FetchJWTSVID: Unary;
  readonly ValidateJWTSVID: Unary;
  readonly FetchX509SVID: Streamed;
};

describe('the workload interface', () => {
  const server = new TestServer();
  const folder = mkdtempSync(join(tmpdir(), 'workload-api-'));
  const ends: (() => unknown)[] = [];
  const clock = new ManualClock();
  const named = new Metadata();
  named.set('workload.spiffe.io', 'true');
  beforeAll(() => server.open());
  afterEach(async () => {
    for (const end of ends.splice(0)) await end();
    server.seen.length = 0;
  });
  afterAll(async () => {
    await server.close();
    rmSync(folder, { recursive: true });
  });

  async function world(more: Partial<WorkloadApiConfig> = { jwtRole: 'spiffe/role/api' }) {
    const address = join(folder, 's');
    const refused: string[] = [];
    const api = new WorkloadApi({ address, spiffeId: ID, ...more }, server.world(clock), (token) =>
      refused.push(token),
    );
    await api.open();
    const Constructor = makeClientConstructor(WORKLOAD_SERVICE, 'SpiffeWorkloadAPI');
    const client = new Constructor(`unix://${address}`, credentials.createInsecure()) as unknown as Workloads;
    ends.push(
      () => client.close(),
      () => api.close(),
    );
    const token = (request: object, metadata = named) =>
      new Promise<unknown>((resolve) => {
        client.FetchJWTSVID(request, metadata, (error, answer) =>
          resolve(error ? [error.code, error.details] : answer),
        );
      });
    return { api, client, token, refused };
  }

  /** What `pki` answers for an hour that begins then. */
  async function issued(uri: string, fromMs: number): Promise<object> {
    const times = { notBeforeMs: fromMs, notAfterMs: fromMs + HOUR_MS };
    const { certPem, keyPem } = await certify('CN=api', { names: [{ type: 'url', value: uri }], ...times });
    return { body: { data: { certificate: certPem, private_key: keyPem, issuing_ca: certPem } } };
  }

  const tokenFor = (sub: string): string => `h.${Buffer.from(JSON.stringify({ sub })).toString('base64url')}.s`;

  it('gives a token to those who ask as workloads do', async () => {
    const { api, token, refused } = await world();
    const audience = ['shop'];
    expect(await token({ audience })).toEqual([status.UNAVAILABLE, 'the agent has not logged in yet']);
    server.answer = () => ({ body: { data: { token: tokenFor(ID) } } });
    api.useToken('t');
    expect(await token({ audience })).toEqual({ svids: [{ spiffeId: ID, svid: tokenFor(ID) }] });
    expect(await token({ audience }, new Metadata())).toEqual([
      status.INVALID_ARGUMENT,
      expect.stringContaining('header'),
    ]);
    expect(await token({ audience: [] })).toEqual([status.INVALID_ARGUMENT, expect.stringContaining('audience')]);
    expect(await token({ audience, spiffeId: 'spiffe://example.org/other' })).toEqual([
      status.PERMISSION_DENIED,
      expect.any(String),
    ]);
    server.answer = () => ({ body: { data: { token: tokenFor('spiffe://example.org/other') } } });
    expect(await token({ audience })).toEqual([status.FAILED_PRECONDITION, expect.any(String)]);
    server.answer = () => ({ status: 204 });
    expect(await token({ audience })).toEqual([
      status.FAILED_PRECONDITION,
      expect.stringContaining('returned no JWT-SVID'),
    ]);
    expect(refused).toEqual([]);
    server.answer = () => ({ status: 403, body: { errors: ['permission denied'] } });
    expect(refused).toEqual([]);
    expect(await token({ audience })).toEqual([status.PERMISSION_DENIED, expect.any(String)]);
    expect(refused).toEqual(['t']);
  });

  it('finds no token good without an end, or for whom nobody says it is', async () => {
    const { api, client } = await world();
    const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    server.answer = () => ({ body: { keys: [{ ...publicKey.export({ format: 'jwk' }), use: 'jwt-svid' }] } });
    api.useToken('t');
    const signed = (exp?: number) =>
      new SignJWT({ sub: ID, aud: 'shop', ...(exp === undefined ? {} : { exp }) })
        .setProtectedHeader({ alg: 'ES256' })
        .sign(privateKey);
    const judged = async (svid: string, audience: string): Promise<unknown> =>
      new Promise((resolve) => {
        client.ValidateJWTSVID({ svid, audience }, named, (error) => resolve(error?.code ?? 'good'));
      });
    const token = await signed(clock.nowMs() / 1000 + 60);
    while ((await judged(token, 'shop')) === status.UNAVAILABLE) await clock.advance(100);
    expect(await judged(token, 'shop')).toBe('good');
    expect(await judged(token, '')).toBe(status.INVALID_ARGUMENT);
    expect(await judged(token, 'other')).toBe(status.INVALID_ARGUMENT);
    expect(await judged(await signed(), 'shop')).toBe(status.INVALID_ARGUMENT);
  });

  it('tells of each new certificate, half-way through the life of the one before', async () => {
    const { api, client } = await world({ certificateRole: 'pki/issue/api' });
    const answers = [await issued(ID, clock.nowMs()), await issued(ID, clock.nowMs() + HOUR_MS / 2)];
    server.answer = () => answers.shift() ?? { status: 500 };
    const seen: X509Svid[] = [];
    client.FetchX509SVID({}, named).on('data', ({ svids }: { svids: X509Svid[] }) => seen.push(...svids));
    api.useToken('t');
    await until(() => seen.length === 1);
    api.useToken('u');
    await clock.advance(HOUR_MS * 0.4);
    expect(server.seen).toHaveLength(1);
    await clock.advance(HOUR_MS * 0.2);
    await until(() => seen.length === 2);
    expect(seen[0]?.x509Svid).not.toEqual(seen[1]?.x509Svid);
  });

  it('gives nobody a certificate of another workload, and asks again', async () => {
    const { api, client, refused } = await world({ certificateRole: 'pki/issue/api' });
    const other = await issued('spiffe://example.org/other', clock.nowMs());
    server.answer = () => other;
    const seen: unknown[] = [];
    client.FetchX509SVID({}, named).on('data', (one) => seen.push(one));
    api.useToken('t');
    await until(() => server.seen.length === 1);
    server.answer = () => ({ status: 403, body: { errors: ['permission denied'] } });
    while (server.seen.length < 2) await clock.advance(100);
    await until(() => refused.length > 0);
    expect(refused[0]).toBe('t');
    expect(seen).toEqual([]);
  });
});
