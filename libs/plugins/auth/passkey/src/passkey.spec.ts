import { jest } from '@jest/globals';
import { describeEngine, openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { Authenticator } from './authenticator.fixture.ts';
import { PasskeyMethod } from './passkey.engine.ts';

const ORIGIN = 'https://coffer.example:8200';

describeEngine('passkey', new PasskeyMethod(), {
  kind: 'auth',
  prepare: async (engine) => {
    await engine.update('config', { origins: ORIGIN });
    await engine.update('users/plain', { token_policies: 'app' });
  },
  // They need somebody's passkey, or an invitation.
  unanswered: ['registration', 'registration/options', 'users/:name/passkeys'],
});

async function mounted(config: object = {}): Promise<OpenEngine> {
  const engine = await openEngine(new PasskeyMethod(), { kind: 'auth', conflicts: true });
  await engine.update('config', { origins: ORIGIN, ...config });
  await engine.update('users/Ann', { token_policies: 'dev', token_bound_cidrs: '127.0.0.0/8' });
  return engine;
}

const dataOf = async (answer: ReturnType<OpenEngine['update']>): Promise<Readonly<Record<string, unknown>>> =>
  (await answer)?.data ?? {};

const invitation = async (engine: OpenEngine, name = 'ann'): Promise<unknown> =>
  (await dataOf(engine.update(`users/${name}/enrolment`))).code;

/** Has somebody make a passkey. */
async function enrolled(engine: OpenEngine, name = 'ann', lies: object = {}): Promise<Authenticator> {
  const key = new Authenticator(ORIGIN);
  const code = await invitation(engine, name);
  const credential = key.create(await dataOf(engine.update('registration/options', { code })), lies);
  await engine.update('registration', { code, credential, name: 'my key' });
  return key;
}

const login = async (engine: OpenEngine, key: Authenticator, lies: object = {}) =>
  engine.update('login', { credential: key.get(await dataOf(engine.update('login/options')), lies) });

const REFUSED = { code: 'invalid-credentials', message: 'unknown passkey or invalid assertion' };

describe('passkeys', () => {
  it('log in who has made them, several for each user', async () => {
    const engine = await mounted();
    const [first, second] = [await enrolled(engine), await enrolled(engine, 'ANN')];
    for (const key of [first, second, first])
      expect((await login(engine, key))?.login).toMatchObject({
        displayName: 'ann',
        policies: ['dev'],
        alias: { name: 'ann' },
      });
    const ids = await engine.list('users/ann/passkeys');
    expect(ids).toEqual([first, second].map(({ id }) => id.toString('base64url')));
    const { data } = (await engine.read(`users/ann/passkeys/${String(ids[0])}`)) ?? {};
    expect(data).toMatchObject({ name: 'my key', synced: false });
  });

  it('renew no login from an origin that was removed', async () => {
    const engine = await mounted();
    const answer = await login(engine, await enrolled(engine));
    await engine.update('config', { origins: `https://coffer.example,${ORIGIN}` });
    expect(await engine.renewLogin(answer)).toBeDefined();
    await engine.update('config', { origins: 'https://coffer.example' });
    await expect(engine.renewLogin(answer)).rejects.toThrow('origins no longer allows the login');
  });

  it('are good for nothing once they are removed, and so are renewals', async () => {
    const engine = await mounted();
    const key = await enrolled(engine);
    const answer = await login(engine, key);
    expect((await engine.renewLogin(answer))?.policies).toEqual(['dev']);
    await engine.delete(`users/ann/passkeys/${key.id.toString('base64url')}`);
    await expect(engine.renewLogin(answer)).rejects.toThrow('no longer registered');
    await expect(login(engine, key)).rejects.toMatchObject(REFUSED);
  });

  it('have no key that strangers could have a node compute with for long', async () => {
    const engine = await mounted();
    // COSE (RFC 8230): modulus and exponent of RSA with 3,072 bits each.
    const numbers = ['20590180', '21590180'].map((name) => name + 'fd'.repeat(384));
    const publicKey = Buffer.from(`a4010303390100${numbers.join('')}`, 'hex');
    await expect(enrolled(engine, 'ann', { publicKey })).rejects.toThrow('credential: the public key is too expensive');
    expect(await engine.list('users/ann/passkeys')).toEqual([]);
  });

  it('are refused alike, whatever is wrong', async () => {
    const engine = await mounted();
    const [key, other] = [await enrolled(engine), new Authenticator(ORIGIN)];
    await engine.update('users/bob');
    const bob = await enrolled(engine, 'bob');
    for (const [who, lies] of [
      [other, {}],
      [other, { userHandle: '__proto__' }],
      [key, { userHandle: 'AAAA' }],
      [key, { origin: 'https://coffer.example' }],
      [key, { origin: 'https://evil.example:8200' }],
      [key, { isVerified: false }],
      [key, { counter: 1 }],
    ] as const)
      await expect(login(engine, who, lies)).rejects.toMatchObject(REFUSED);
    const options = await dataOf(engine.update('login/options'));
    const { response } = bob.get(options);
    await expect(engine.update('login', { credential: { ...key.get(options), response } })).rejects.toMatchObject(
      REFUSED,
    );
    const elsewhere = { remoteAddress: '10.0.0.1' };
    await expect(engine.update('login', { credential: key.get(options) }, elsewhere)).rejects.toMatchObject(REFUSED);
    expect((await login(engine, key))?.login).toBeDefined();
  });

  it('are not decoded where they are longer than any authenticator makes them', async () => {
    const engine = await mounted();
    const key = await enrolled(engine);
    const credential = key.get(await dataOf(engine.update('login/options')));
    // An array of 40,000 empty texts, as an extension.
    const many = Buffer.concat([Buffer.from('999c40', 'hex'), Buffer.alloc(40_000, 0x60)]);
    const { response } = credential as { response: { authenticatorData: string } };
    const flags = Buffer.from(response.authenticatorData, 'base64url');
    flags[32] = 0x85;
    const authenticatorData = Buffer.concat([flags, many]).toString('base64url');
    const sent = { ...credential, response: { ...response, authenticatorData } };
    await expect(engine.update('login', { credential: sent })).rejects.toThrow('at most 1024 characters');
    expect((await engine.update('login', { credential }))?.login).toBeDefined();
  });

  it('fill no log, whatever strangers write into them', async () => {
    const engine = await mounted();
    const key = await enrolled(engine);
    const warn = jest.spyOn(engine.mount.log, 'warn');
    for (const origin of ['a', 'b', 'c']) await expect(login(engine, key, { origin })).rejects.toMatchObject(REFUSED);
    await expect(login(engine, key, { counter: 1 })).rejects.toMatchObject(REFUSED);
    expect(warn.mock.calls.map(([, fields]) => String(fields?.error))).toEqual([
      expect.stringContaining('origin "a"'),
      expect.stringContaining('counter'),
    ]);
    warn.mockRestore();
  });

  it('sign a challenge that is good once, for ten minutes, and for logins alone', async () => {
    const engine = await mounted();
    const key = await enrolled(engine);
    const again = 'start the login again';
    const credential = key.get(await dataOf(engine.update('login/options')));
    await engine.update('login', { credential });
    await expect(engine.update('login', { credential })).rejects.toThrow(again);
    const late = key.get(await dataOf(engine.update('login/options')));
    await engine.clock.advance(10 * 60_000);
    await expect(engine.update('login', { credential: late })).rejects.toThrow(again);
    const { challenge } = await dataOf(engine.update('registration/options', { code: await invitation(engine) }));
    const made = key.get({ challenge, rpId: 'coffer.example' });
    await expect(engine.update('login', { credential: made })).rejects.toThrow(again);
    await engine.clock.advance(1);
    await engine.round();
    expect([...(await engine.stored()).keys()].filter((name) => name.startsWith('used/'))).toEqual([]);
  });

  it('are made by invitation, which is good once and for an hour', async () => {
    const engine = await mounted();
    const { code, url } = await dataOf(engine.update('users/ann/enrolment'));
    expect(url).toBe(`${ORIGIN}/v1/${engine.mount.path()}page/register#${String(code)}`);
    const key = new Authenticator(ORIGIN);
    const credential = key.create(await dataOf(engine.update('registration/options', { code })));
    const invite = { code: await invitation(engine) };
    await engine.update('registration', { code, credential });
    const refusal = 'the invitation is unknown, already used, or expired';
    await expect(engine.update('registration', { code, credential })).rejects.toThrow(refusal);
    await expect(engine.update('registration', { ...invite, credential })).rejects.toThrow('already registered');
    await engine.clock.advance(3_600_000);
    await expect(engine.update('registration/options', invite)).rejects.toThrow(refusal);
    await expect(engine.update('registration/options', { code: '9999999999999.x' })).rejects.toThrow(refusal);
    for (const entry of await engine.stored()) expect(entry.join()).not.toContain(String(code));
  });

  it('are not made for a new user by the invitation of a former one of that name', async () => {
    const engine = await mounted();
    const code = await invitation(engine);
    await engine.delete('users/ann');
    await engine.update('users/ann', { token_policies: 'admin' });
    await expect(engine.update('registration/options', { code })).rejects.toThrow('the invitation is unknown');
  });

  it.each(['userHandle', 'authenticatorData'])('are refused where %s is no text', async (name) => {
    const engine = await mounted();
    const credential = (await enrolled(engine)).get(await dataOf(engine.update('login/options')));
    const response = { ...(credential as { response: object }).response, [name]: { toString: 1 } };
    const sent = engine.update('login', { credential: { ...credential, response } });
    await expect(sent).rejects.toMatchObject({ status: 400 });
  });

  it('are not registered unless a browser made them here, for somebody whom the device knows', async () => {
    const engine = await mounted();
    for (const lies of [{ origin: 'https://evil.example:8200' }, { isVerified: false }])
      await expect(enrolled(engine, 'ann', lies)).rejects.toMatchObject({ code: 'bad-request' });
    const lenient = await mounted({ user_verification: 'discouraged' });
    const key = await enrolled(lenient, 'ann', { isVerified: false });
    expect((await login(lenient, key, { isVerified: false }))?.login).toBeDefined();
  });

  it('belong to addresses where browsers have them', async () => {
    const engine = await mounted();
    for (const origins of ['http://coffer.example', 'https://10.0.0.1', 'coffer.example', 'https://[::1]', ''])
      await expect(engine.update('config', { origins })).rejects.toThrow('origins');
    await expect(engine.update('config', { rp_id: 'other.example' })).rejects.toThrow('rp_id');
    await engine.update('config', { origins: 'http://localhost:8200/ui/', rp_id: 'localhost' });
    expect((await engine.read('config'))?.data).toMatchObject({ origins: ['http://localhost:8200'] });
    expect(engine.warnings).toEqual([]);
  });
});
