import { Secret } from '@coffer/kernel';
import type { Request } from '@coffer/sdk';
import { decodeAnswer, encodeAnswer, encodeRequest, openRequest } from './forward-codec.ts';
import { NO_JSON_LIMITS, parseJsonBody } from './request/json-body.ts';

const { signal } = new AbortController();
/** A write of JSON, as the gateway makes it. */
const written = (text: string): Pick<Request, 'rawBody' | 'data'> => ({
  rawBody: Buffer.from(text),
  data: parseJsonBody(Buffer.from(text), NO_JSON_LIMITS) as Record<string, unknown>,
});

const REQUEST = {
  id: 'id',
  operation: 'update',
  namespace: { id: 'root', path: '' },
  path: 'secret/a',
  data: {},
  headers: { 'content-type': 'application/json' },
  connection: { remoteAddress: '10.0.0.1', remotePort: 7 },
  deadlineMs: 5000,
  signal,
  noForwarding: false,
  allowStale: false,
  token: new Secret('s.token'),
  wrapTtlSeconds: 60,
} as unknown as Request;

describe('requests between nodes', () => {
  it('arrive as they were sent, with what is left of their time', async () => {
    const text = '{"n":12345678901234567890}';
    const decoded = await openRequest(encodeRequest({ ...REQUEST, ...written(text) }, 2000), 100).read(signal);
    expect(decoded).toMatchObject({
      path: 'secret/a',
      connection: { remoteAddress: '10.0.0.1', remotePort: 7 },
      deadlineMs: 3100,
      noForwarding: true,
      wrapTtlSeconds: 60,
    });
    expect(JSON.stringify(decoded.data)).toBe(text);
    expect(decoded.connection).toEqual({ remoteAddress: '10.0.0.1', remotePort: 7 });
    expect(decoded.token?.reveal()).toBe('s.token');
    expect(Buffer.from(decoded.rawBody ?? []).toString()).toBe(text);
  });

  it('leave a body alone of which nothing was read', async () => {
    for (const rawBody of [Buffer.from([0x30, 0x82, 0xff, 0]), Buffer.from('{"csr":1}'), Buffer.from('{}')]) {
      const decoded = await openRequest(encodeRequest({ ...REQUEST, rawBody }, 0), 0).read(signal);
      expect({ ...decoded.data }).toEqual({});
      expect(Buffer.from(decoded.rawBody ?? [])).toEqual(rawBody);
    }
  });

  it('carry data that has no body in JSON', async () => {
    const read = { ...REQUEST, data: { version: '2' } };
    expect({ ...(await openRequest(encodeRequest(read, 0), 0).read(signal)).data }).toEqual({ version: '2' });
    const form = {
      ...read,
      headers: { 'content-type': 'application/x-www-form-urlencoded' },
      rawBody: Buffer.from('version=2'),
    };
    expect({ ...(await openRequest(encodeRequest(form, 0), 0).read(signal)).data }).toEqual({ version: '2' });
    // What curl sends: JSON that is called a form.
    const text = '{"id":12345678901234567890}';
    const json = { ...form, ...written(text) };
    expect(JSON.stringify((await openRequest(encodeRequest(json, 0), 0).read(signal)).data)).toBe(text);
    expect((await openRequest(encodeRequest(REQUEST, 9000), 100).read(signal)).deadlineMs).toBe(100);
  });

  it('are bound by the limits of the listener that took them in, not by others over there', async () => {
    const depth = 400;
    const text = `{"a":${'['.repeat(depth)}${']'.repeat(depth)}}`;
    const decoded = await openRequest(encodeRequest({ ...REQUEST, ...written(text) }, 0), 0).read(signal);
    expect(JSON.stringify(decoded.data)).toBe(text);
  });

  it('ask for the same state and the same client as where they came in', async () => {
    const asked = { ...REQUEST, requiredState: 'djE6', whenBehind: 'forward', toActive: true } as const;
    expect(await openRequest(encodeRequest(asked, 0), 0).read(signal)).toMatchObject({
      requiredState: 'djE6',
      whenBehind: 'forward',
      toActive: true,
      connection: { remoteAddress: '10.0.0.1' },
    });
  });

  it('are refused cut short or garbled, without a word of what was in them', () => {
    const whole = encodeRequest(REQUEST, 0);
    for (let length = 0; length < whole.length; length += 7)
      expect(() => openRequest(whole.subarray(0, length), 0).read(signal)).toThrow('truncated');
    for (const header of ['{"token":"s.secret"', 'null', 's.secret']) {
      const frame = Buffer.concat([Buffer.from([0, 0, 0, header.length]), Buffer.from(header)]);
      expect(() => openRequest(frame, 0).read(signal)).toThrow(/^a forwarded message has a malformed header$/);
    }
  });
});

describe('answers between nodes', () => {
  it('arrive as they were sent', () => {
    for (const body of ['{"a":"é"}', '', undefined]) {
      const answer = decodeAnswer(encodeAnswer({ status: 200, headers: { 'x-a': 'b' }, body }));
      expect(answer).toMatchObject({ status: 200, headers: { 'x-a': 'b' } });
      expect(answer.body === undefined ? undefined : Buffer.from(answer.body as Uint8Array).toString()).toBe(body);
    }
    expect(() => decodeAnswer(Buffer.from('??'))).toThrow('truncated');
  });

  it('say whether they give a token', () => {
    const answer = { status: 200, headers: {}, body: '{}' };
    expect(decodeAnswer(encodeAnswer({ ...answer, givesToken: true })).givesToken).toBe(true);
    expect(decodeAnswer(encodeAnswer(answer))).not.toHaveProperty('givesToken');
  });
});
