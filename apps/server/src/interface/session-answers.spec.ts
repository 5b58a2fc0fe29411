import { Secret, systemClock, systemRandom } from '@coffer/kernel';
import type { Responder } from '@coffer/gateway';
import type { Request } from '@coffer/sdk';
import { SessionAnswers } from './session-answers.ts';
import { SessionCookies } from './session-cookies.ts';

const key = new Secret(new Uint8Array(32));
const cookies = new SessionCookies(() => ({ id: 'cluster-1', key }), systemClock, systemRandom);
const tracker = {
  isUnsealed: true,
  tokenFault: () => Promise.resolve(undefined),
  hasEnded: () => Promise.resolve(false),
  extend: () => Promise.resolve(),
  end: () => Promise.reject(new Error('no session ends here')),
};
const JSON_TYPE = { 'content-type': 'application/json' };

/** What the page gets where the server would answer with `told`. */
async function answered(told: object, way: string, token?: string, status = 200) {
  const body = `${JSON.stringify(told)}\n`;
  const pipeline = { handle: () => ({ status, headers: JSON_TYPE, body: Buffer.from(body) }) } as unknown as Responder;
  // As browsers send a login that reads: without an origin.
  const headers = { 'x-coffer-session': way, 'x-coffer-place': 'https://coffer.example' };
  const request = {
    path: 'auth/x/login',
    headers,
    token: token === undefined ? undefined : new Secret(token),
  } as unknown as Request;
  const rendered = await new SessionAnswers(pipeline, cookies, tracker).handle(request);
  const cookie = rendered.headers['set-cookie'];
  const text = String(rendered.body);
  const half = String(rendered.headers['x-coffer-half']);
  return { session: cookie && cookies.open(cookie.split(';')[0], { isOverTls: true, port: '' }, half), text };
}

describe('an answer to the interface', () => {
  it('begins a session by a login, and does not tell its token', async () => {
    const { session, text } = await answered({ auth: { client_token: 'hvs.new', policies: ['default'] } }, 'begin');
    expect(session).toMatchObject({ token: 'hvs.new', isOwn: true });
    expect(JSON.parse(text)).toEqual({ auth: { client_token: '', policies: ['default'] } });
  });

  it('begins a session by a token that somebody brings along, which stays theirs', async () => {
    const { session, text } = await answered({ data: { id: 'root', policies: ['root'] } }, 'begin', 'root');
    expect(session).toMatchObject({ token: 'root', isOwn: false });
    expect(JSON.parse(text)).toEqual({ data: { id: '', policies: ['root'] } });
  });

  it('begins none while a second factor is missing, nor by a refusal', async () => {
    const waiting = await answered({ auth: { client_token: '', mfa_requirement: { mfa_request_id: 'x' } } }, 'begin');
    expect(waiting.session).toBeUndefined();
    expect((await answered({ errors: ['permission denied'] }, 'begin', 'x', 403)).session).toBeUndefined();
  });

  it('says what a login would give that is only tried out, without its token', async () => {
    const asked: unknown[] = [];
    const auth = { client_token: 'hvs.tried', accessor: 'a', policies: ['shop'] };
    const handle = ({ isTrial, wrapTtlSeconds }: Request) => {
      asked.push({ isTrial, wrapTtlSeconds });
      return { status: 200, headers: JSON_TYPE, body: JSON.stringify({ auth }) };
    };
    const answers = new SessionAnswers({ handle } as unknown as Responder, cookies, tracker);
    const headers = { 'x-coffer-session': 'try' };
    const rendered = await answers.handle({
      path: 'auth/x/login',
      headers,
      wrapTtlSeconds: 60,
    } as unknown as Request);
    expect(rendered.headers['set-cookie']).toBeUndefined();
    expect(JSON.parse(String(rendered.body))).toEqual({ auth: { client_token: '', accessor: '', policies: ['shop'] } });
    // The pipeline ends the token. Wrapped, it would go out in another.
    expect(asked).toEqual([{ isTrial: true, wrapTtlSeconds: undefined }]);
  });

  it('is not wrapped where it tells of the token, which would come out again', async () => {
    const ttls: unknown[] = [];
    const handle = (request: Request) => {
      ttls.push(request.wrapTtlSeconds);
      return { status: 204, headers: {}, body: undefined };
    };
    const answers = new SessionAnswers({ handle } as unknown as Responder, cookies, tracker);
    for (const path of ['auth/token/lookup-self', 'auth/token/lookup', 'auth/token/renew-self', 'auth/token/create'])
      await answers.handle({ path, wrapTtlSeconds: 60, headers: {} } as unknown as Request);
    expect(ttls).toEqual([undefined, undefined, undefined, 60]);
  });

  it('tells the token of the session never, and others as they are', async () => {
    expect((await answered({ data: { id: 'hvs.own' } }, 'idle', 'hvs.own')).text).not.toContain('hvs.own');
    expect((await answered({ auth: { client_token: 'hvs.own' } }, 'active', 'hvs.own')).text).not.toContain('hvs.own');
    expect((await answered({ auth: { client_token: 'hvs.child' } }, 'active', 'hvs.own')).text).toContain('hvs.child');
  });
});
