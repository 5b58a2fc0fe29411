import { jest } from '@jest/globals';
import { afterLogin, start } from './flow.ts';
import type { Step } from './flow.ts';
import { parseRequest } from './request.ts';

type Replies = Readonly<Record<string, readonly [status: number, body: object, headers?: Record<string, string>]>>;

const CALLBACK = 'https://app.example/back?own=1';
const USUAL: Replies = {
  application: [200, { redirect_uri: CALLBACK }],
  authorize: [200, { code: 'c' }],
  'lookup-self': [200, { data: { accessor: 'a', entity_id: 'ann' } }],
};
const DENIED: Replies = { authorize: [400, { error: 'access_denied' }] };
const TOO_OLD: Replies = { authorize: [400, { error: 'max_age_violation' }] };
const hintFor = (sub: string): string => `id_token_hint=h.${btoa(JSON.stringify({ sub }))}.s`;

let asked: URL[];

function open(query: string, replies: Replies = {}, stored: Readonly<Record<string, string>> = {}): Promise<Step> {
  asked = [];
  const items = new Map(Object.entries({ 'coffer-half': 'half', ...stored }));
  const storage = {
    setItem: (key: string, value: string) => items.set(key, value),
    getItem: (key: string) => items.get(key) ?? null,
    removeItem: (key: string) => items.delete(key),
  };
  const location = new URL(`https://coffer.example/ui/vault/identity/oidc/provider/p/authorize?state=s&${query}`);
  Object.assign(globalThis, { location, localStorage: storage, sessionStorage: storage });
  jest.spyOn(globalThis, 'fetch').mockImplementation((path) => {
    const url = new URL(path as string, location);
    asked.push(url);
    const [status, body, headers = {}] = { ...USUAL, ...replies }[url.pathname.split('/').at(-1) ?? ''] ?? [403, {}];
    return Promise.resolve(Response.json(body, { status, headers }));
  });
  const request = parseRequest(location);
  if (!request) throw new Error('not an authorization URL');
  return start(request);
}

const outcomeOf = (step: Step): string =>
  step.kind === 'redirect' ? (new URL(step.url).searchParams.get('error') ?? 'code') : step.kind;

it('redirects to the URI that the server returned, and uses the token once', async () => {
  expect(await open('redirect_uri=other&help=1')).toEqual({ kind: 'redirect', url: `${CALLBACK}&code=c&state=s` });
  expect(asked.slice(1).map(({ search }) => search)).toEqual(['?state=s&redirect_uri=other']);
});

it.each<[string, Replies, string]>([
  ['prompt=unknown&max_age=', {}, 'code'],
  ['prompt=login&max_age=3600', {}, 'sign-in'],
  ['prompt=none&max_age=0', {}, 'login_required'],
  ['max_age=5', TOO_OLD, 'sign-in'],
  ['prompt=consent', {}, 'confirm'],
  ['prompt=select_account', {}, 'confirm'],
  [`prompt=none&${hintFor('ann')}`, {}, 'code'],
  [`prompt=none&${hintFor('bea')}`, {}, 'login_required'],
  ['id_token_hint=malformed', {}, 'sign-in'],
  ['', DENIED, 'access_denied'],
  ['', { ...DENIED, 'lookup-self': [200, { data: { accessor: 'a', entity_id: '' } }] }, 'sign-in'],
  ['', { authorize: [403, {}] }, 'access_denied'],
  ['', { authorize: [403, {}, { 'x-coffer-session-end': 'revoked' }] }, 'sign-in'],
  ['', { authorize: [503, {}] }, 'temporarily_unavailable'],
  ['', { application: [200, { redirect_uri: CALLBACK, error: 'invalid_request' }] }, 'invalid_request'],
])('with a session, "%s" and the replies %j lead to %s', async (query, replies, outcome) => {
  expect(outcomeOf(await open(query, replies))).toBe(outcome);
});

it.each<Record<string, string>>([{ 'coffer-half': '' }, { 'coffer-ending': '1' }, { 'coffer-namespace': 'team' }])(
  'does not use a session with %j',
  async (stored) => {
    expect(outcomeOf(await open('prompt=none', {}, stored))).toBe('login_required');
  },
);

it.each<Replies>([
  { application: [400, { error: 'invalid_redirect_uri', error_description: 'redirect_uri is not allowed' }] },
  { authorize: [400, { error: 'invalid_redirect_uri', error_description: 'redirect_uri is not allowed' }] },
  { application: [200, { redirect_uri: 'JavaScript:void 0' }] },
])('does not redirect after %j', async (replies) => {
  await expect(open('prompt=none', replies)).rejects.toThrow('redirect_uri');
});

it('lets the server check that a login is new, and does not ask for a second one', async () => {
  const step = await open('max_age=0', TOO_OLD);
  if (step.kind !== 'sign-in') throw new Error(step.kind);
  const request = { ...step.request, receivedMs: step.request.receivedMs - 600_000 };
  expect(outcomeOf(await afterLogin(request))).toBe('login_required');
  expect(Number(asked[1]?.searchParams.get('max_age'))).toBeCloseTo(600, -2);
});
