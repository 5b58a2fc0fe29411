import type { Response } from '@coffer/sdk';
import { withAllowedHeaders } from './engine-headers.ts';
import type { LiveMount } from '@coffer/core-api';

const mountWith = (allowedResponseHeaders?: readonly string[], partOfCore?: true): LiveMount =>
  ({ entry: { tuning: { allowedResponseHeaders } }, partOfCore }) as unknown as LiveMount;

const HEADERS = { Location: '/order/1', 'Replay-Nonce': 'n', 'Cache-Control': 'max-age=3600', 'Set-Cookie': 'c' };
/** Of a page: it only takes rights away from it. */
const PAGE = { 'Content-Security-Policy': "default-src 'none'" };
const answer: Response = {
  headers: HEADERS,
  raw: { status: 201, contentType: 'text/plain', body: '', headers: { ...HEADERS, ...PAGE } },
};

describe('the headers of an engine’s answer', () => {
  it('are dropped where the mount is not tuned to let them out, but for those of a raw answer about caching and pages', () => {
    expect(withAllowedHeaders(mountWith(), answer)).toMatchObject({ raw: { status: 201, contentType: 'text/plain' } });
    const { headers, raw } = withAllowedHeaders(mountWith(), answer) ?? {};
    expect([headers, raw?.headers]).toEqual([{}, { 'Cache-Control': 'max-age=3600', ...PAGE }]);
  });

  it('pass where it is, in whatever case', () => {
    const { headers, raw } = withAllowedHeaders(mountWith(['location', 'REPLAY-NONCE']), answer) ?? {};
    expect(headers).toEqual({ Location: '/order/1', 'Replay-Nonce': 'n' });
    expect(raw?.headers).toEqual({
      Location: '/order/1',
      'Replay-Nonce': 'n',
      'Cache-Control': 'max-age=3600',
      ...PAGE,
    });
  });

  it('pass where the path declares that its clients need them', () => {
    const path = { answerHeaders: ['replay-nonce'] };
    expect(withAllowedHeaders(mountWith(['location']), answer, path)?.headers).toEqual({
      Location: '/order/1',
      'Replay-Nonce': 'n',
    });
  });

  it('are judged alike where the answer is made after the commit', async () => {
    const later = withAllowedHeaders(mountWith(['location']), { afterCommit: () => Promise.resolve(answer) });
    expect((await later?.afterCommit?.())?.headers).toEqual({ Location: '/order/1' });
  });

  it('pass always where the engine is a part of the core', () => {
    expect(withAllowedHeaders(mountWith(undefined, true), answer)).toBe(answer);
  });
});
