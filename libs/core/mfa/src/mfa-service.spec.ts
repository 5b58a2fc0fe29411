import { jest } from '@jest/globals';
import { NO_TOKEN_PARAMETERS } from '@coffer/sdk';
import { TestStore } from '@coffer/testing';
import { Authenticator, world } from './mfa-world.fixture.ts';

const WRONG = 'MFA credentials not supplied or incorrect';

/** Ann has an authenticator, and needs it. */
async function enrolled(more: Readonly<Record<string, unknown>> = {}) {
  const w = world();
  const method = await w.makeMethod(more);
  await w.rule('all', [method]);
  return { ...w, method, ann: await w.enrol(method, 'ann') };
}

describe('a login that needs a second factor', () => {
  it('gets its token for the code, in a request of its own', async () => {
    const { logIn, validate, method, ann } = await enrolled();
    const { auth, demand } = await logIn('ann');
    expect(auth).toBeUndefined();
    expect(demand?.rules).toEqual([
      { name: 'all', any: [{ id: method, name: '', type: 'totp', usesPasscode: true, mayEnrol: false }] },
    ]);
    const id = demand?.requestId ?? '';
    await expect(validate(id, { [method]: ['000000'] })).rejects.toMatchObject({ status: 403 });
    await expect(validate(id)).rejects.toThrow('failed to find MFA credentials');
    expect((await validate(id, { [method]: [ann.code()] }))?.auth?.clientToken).toMatch(/^token-/);
    await expect(validate(id, { [method]: [ann.code(1)] })).rejects.toThrow('invalid request ID');
  });

  it('gets it at once for a header with the code, by id or name of the method', async () => {
    const { clock, logIn, method, ann } = await enrolled({ method_name: 'phone' });
    expect((await logIn('ann', `${method}:${ann.code()}`)).auth).toBeDefined();
    await clock.advance(30_000);
    expect((await logIn('ann', `phone:passcode=${ann.code()}`)).auth).toBeDefined();
    await expect(logIn('ann', 'phone')).rejects.toThrow(WRONG);
    await expect(logIn('ann', `other:${ann.code()}`)).rejects.toThrow('failed to find MFA credentials');
    await expect(logIn('bob', `phone:${ann.code()}`)).rejects.toThrow('not present in entity "bob"');
  });

  it('says by a code why it failed, but not that a wrong code was once right', async () => {
    const { clock, logIn, waiting, validate, renewing, method, ann } = await enrolled({ max_validation_attempts: 1 });
    const failure = (detail: object) => ({ detail: { type: 'mfa-failed', ...detail } });
    const send = (id: string, code: string) => validate(id, { [method]: [code] });
    const used = ann.code();
    await logIn('ann', `${method}:${used}`);
    const id = await waiting('ann');
    for (const code of [used, ann.code(9)])
      await expect(send(id, code)).rejects.toMatchObject(failure({ cause: 'wrong-code', method_id: method }));
    await expect(send(id, ann.code(1))).rejects.toMatchObject(failure({ cause: 'rate-limited', wait_seconds: 30 }));
    await expect(send(await waiting('bob'), used)).rejects.toMatchObject(failure({ cause: 'not-enrolled' }));
    renewing.answer = undefined;
    await expect(send(id, used)).rejects.toMatchObject(failure({ cause: 'login-changed' }));
    await clock.advance(5 * 60_000);
    await expect(send(id, used)).rejects.toMatchObject(failure({ cause: 'login-expired' }));
  });

  it('is one of those that a rule names', async () => {
    const { ask, logIn, rule, method, groups } = await enrolled();
    const asked = async (name: string, accessor: string): Promise<boolean> =>
      (await logIn(name, undefined, accessor)).demand !== undefined;
    expect([await asked('bob', 'userpass_1'), await asked('bob', 'approle_1')]).toEqual([true, false]);
    await rule('all', [method], { auth_method_accessors: [], auth_method_types: ['approle'] });
    expect([await asked('bob', 'userpass_1'), await asked('bob', 'approle_1')]).toEqual([false, true]);
    await rule('all', [method], { auth_method_accessors: [], auth_method_types: [], identity_entity_ids: ['ann'] });
    expect([await asked('ann', 'userpass_1'), await asked('bob', 'userpass_1')]).toEqual([true, false]);
    await rule('all', [method], { auth_method_accessors: [], identity_entity_ids: [], identity_group_ids: ['ops'] });
    groups.set('bob', ['ops']);
    expect([await asked('ann', 'userpass_1'), await asked('bob', 'userpass_1')]).toEqual([false, true]);
    const inVain = { warnings: ['Found MFA header but failed to find MFA Enforcement Config'] };
    expect(await logIn('ann', 'x:123456')).toMatchObject(inVain);
    await ask('delete', 'mfa/login-enforcement/all');
    expect(await asked('ann', 'userpass_1')).toBe(false);
    expect(await logIn('ann', 'x:123456')).toMatchObject(inVain);
  });

  it('fails with the first read that fails, and leaves no other unhandled', async () => {
    const store = new TestStore();
    const w = world(store);
    await w.rule('all', [await w.makeMethod()]);
    const read = store.get.bind(store);
    const failed: string[] = [];
    jest.spyOn(store, 'get').mockImplementation((key) => {
      if (!/\/ann$|\/waiting\//.test(key)) return read(key);
      failed.push(key);
      throw new Error('damaged');
    });
    await expect(w.logIn('ann')).rejects.toThrow('damaged');
    expect(failed).toHaveLength(1);
  });

  it('is refused where it has no entity whose factor that could be', async () => {
    const { logIn } = await enrolled();
    await expect(logIn('')).rejects.toMatchObject({ status: 403 });
  });

  it('must satisfy every rule, and a code counts for all that take it', async () => {
    const { logIn, rule, method: first, ann, ...w } = await enrolled();
    const second = await w.makeMethod();
    await rule('either', [second, first]);
    const offered = (await logIn('ann')).demand?.rules.map(({ any }) => any.map(({ id }) => id));
    expect(offered).toEqual([[first], [second, first]]);
    const code = ann.code();
    expect((await logIn('ann', `${first}:${code}`)).auth).toBeDefined();
    await rule('both', [second]);
    const other = await w.enrol(second, 'ann');
    const next = ann.code(1);
    await expect(logIn('ann', `${first}:${next}`)).rejects.toThrow('failed to satisfy enforcement both');
    // A right code is not used up by a login that failed.
    expect((await logIn('ann', `${first}:${next},${second}:${other.code()}`)).auth).toBeDefined();
  });

  it('is asked for the key and the rules of an entity that was merged into its own', async () => {
    const { ask, clock, logIn, rule, merged, method, ann } = await enrolled();
    await rule('all', [method], { auth_method_accessors: [], identity_entity_ids: ['ann'] });
    expect((await logIn('bob')).auth).toBeDefined();
    merged.set('bob', ['ann']);
    expect((await logIn('bob')).demand).toBeDefined();
    const code = ann.code();
    expect((await logIn('bob', `${method}:${code}`)).auth).toBeDefined();
    await expect(logIn('bob', `${method}:${code}`)).rejects.toThrow(WRONG);
    await clock.advance(30_000);
    await ask('update', 'mfa/method/totp/admin-destroy', { method_id: method, entity_id: 'bob' });
    await expect(logIn('bob', `${method}:${ann.code()}`)).rejects.toThrow('not present in entity "bob"');
  });

  it('ends with its auth method', async () => {
    const { waiting, validate, mounted, method, ann } = await enrolled();
    const id = await waiting('ann');
    mounted.delete('userpass_1');
    await expect(validate(id, { [method]: [ann.code()] })).rejects.toThrow('no longer mounted');
  });

  it('ends when its auth method moves', async () => {
    const { waiting, validate, movedTo, method, ann } = await enrolled();
    const id = await waiting('ann');
    movedTo.set('userpass_1', 'people/');
    await expect(validate(id, { [method]: [ann.code()] })).rejects.toThrow('has moved: log in again');
  });

  it('is refused where its method would refuse it by now, and has the bounds that it would get', async () => {
    const { waiting, validate, method: totp, ann, ...w } = await enrolled();
    const id = await waiting('ann');
    const answers = [undefined, { parameters: { ...NO_TOKEN_PARAMETERS, policies: ['fewer'] } }];
    for (const renewal of [...answers, { parameters: NO_TOKEN_PARAMETERS, policies: ['fewer'] }]) {
      w.renewing.answer = renewal;
      await expect(validate(id, { [totp]: [ann.code()] })).rejects.toThrow('no longer valid: log in again');
    }
    w.renewing.answer = { parameters: { ...NO_TOKEN_PARAMETERS, boundCidrs: ['10.0.0.0/8'] } };
    expect((await validate(id, { [totp]: [ann.code()] }))?.auth).toBeDefined();
    expect(w.bounds.at(-1)).toEqual(['10.0.0.0/8']);
  });

  it('waits for five minutes, and with few others of its entity', async () => {
    const { clock, service, store, waiting, validate, method, ann } = await enrolled();
    const bob = await waiting('bob');
    const first = await waiting('ann');
    const others = [];
    for (let count = 0; count < 16; count++) {
      await clock.advance(1);
      others.push(await waiting('ann'));
    }
    await expect(validate(first, { [method]: [ann.code()] })).rejects.toThrow('invalid request ID');
    await expect(validate(bob, { [method]: [ann.code()] })).rejects.toThrow('not present in entity "bob"');
    await clock.advance(299_000);
    expect((await validate(others[0] ?? '', { [method]: [ann.code()] }))?.auth).toBeDefined();
    await clock.advance(1000);
    await expect(validate(others[15] ?? '', { [method]: [ann.code(1)] })).rejects.toThrow('invalid request ID');
    const left = () => store.keys({ from: 'sys/mfa/waiting', to: 'sys/mfa/waiting~' }).length;
    expect(left()).toBe(32);
    service.activate();
    await clock.advance(1000);
    expect(left()).toBe(0);
    service.deactivate();
  });

  it('goes on where another node takes the lead', async () => {
    const { store, clock, waiting, method, ann } = await enrolled();
    const id = await waiting('ann');
    const next = world(store, clock);
    expect((await next.validate(id, { [method]: [ann.code()] }))?.auth).toBeDefined();
    await expect(next.validate(id, { [method]: [ann.code(1)] })).rejects.toThrow('invalid request ID');
  });
});

describe('a code', () => {
  it('is good once, on all nodes and in every spelling, and so are older ones', async () => {
    const store = new TestStore();
    const first = world(store);
    const method = await first.makeMethod();
    await first.rule('all', [method]);
    const ann = await first.enrol(method, 'ann');
    const code = ann.code();
    expect((await first.logIn('ann', `${method}:${code}`)).auth).toBeDefined();
    const next = world(store, first.clock);
    for (const { waiting, validate } of [first, next]) {
      const id = await waiting('ann');
      for (const spelled of [code, ` ${code}`, `${code} `, `0${code}`, `passcode=${code}`, ann.code(-1)])
        await expect(validate(id, { [method]: [spelled] })).rejects.toThrow(WRONG);
    }
    expect((await next.logIn('ann', `${method}:${ann.code(1)}`)).auth).toBeDefined();
  });

  it('is good for one of many logins at once', async () => {
    const { waiting, validate, method, ann } = await enrolled();
    const ids = await Promise.all(Array.from({ length: 10 }, () => waiting('ann')));
    const ended = await Promise.allSettled(ids.map((id) => validate(id, { [method]: [ann.code()] })));
    expect(ended.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
  });

  it('ends a login once, also where two are right', async () => {
    const { waiting, validate, method, ann } = await enrolled();
    const id = await waiting('ann');
    const ended = await Promise.allSettled([0, 1].map((steps) => validate(id, { [method]: [ann.code(steps)] })));
    expect(ended.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
  });

  it('may be guessed a few times, however many guess at once, and then again after ever longer pauses', async () => {
    const { clock, enrol, waiting, validate, method, ann, logIn } = await enrolled({ max_validation_attempts: 3 });
    const bob = await enrol(method, 'bob');
    const wrong = String((Number(ann.code()) + 1) % 1_000_000).padStart(6, '0');
    const ids = await Promise.all(Array.from({ length: 10 }, () => waiting('ann')));
    const guess = (id: string) => validate(id, { [method]: [wrong] });
    const texts = (await Promise.allSettled(ids.map(guess))).map((end) =>
      end.status === 'rejected' ? String(end.reason) : 'let in',
    );
    expect(texts.filter((text) => text.includes(WRONG))).toHaveLength(3);
    expect(texts.filter((text) => text.includes('maximum TOTP validation attempts 4'))).toHaveLength(7);
    await expect(validate(ids[0] ?? '', { [method]: [ann.code()] })).rejects.toThrow('try again in 30 seconds');
    expect((await logIn('bob', `${method}:${bob.code()}`)).auth).toBeDefined();
    await clock.advance(30_000);
    for (let count = 0; count < 3; count++) await expect(guess(ids[0] ?? '')).rejects.toThrow(WRONG);
    await expect(guess(ids[0] ?? '')).rejects.toThrow('try again in 60 seconds');
    await clock.advance(60_000);
    expect((await logIn('ann', `${method}:${ann.code()}`)).auth).toBeDefined();
    await clock.advance(30_000);
    for (let count = 0; count < 3; count++) await expect(guess(ids[0] ?? '')).rejects.toThrow(WRONG);
    await expect(guess(ids[0] ?? '')).rejects.toThrow('try again in 30 seconds');
  });
});

describe('users without a key', () => {
  async function newUser() {
    const w = world();
    const method = await w.makeMethod({ enable_self_enrollment: true });
    await w.rule('all', [method]);
    const enrolIn = async (id: string, methodId = method): Promise<Authenticator> => {
      const sent = { mfa_request_id: id, mfa_method_id: methodId };
      return new Authenticator((await w.ask('update', 'mfa/method/totp/self-enroll', sent))?.data?.url, w.clock);
    };
    return { ...w, method, enrolIn };
  }

  it('get one while they log in, which counts once its code was right', async () => {
    const { logIn, waiting, validate, enrolIn, method } = await newUser();
    const { demand } = await logIn('ann');
    expect(demand?.rules[0]?.any[0]?.mayEnrol).toBe(true);
    const id = demand?.requestId ?? '';
    // Given up: it changes nothing.
    await enrolIn(await waiting('ann'));
    const ann = await enrolIn(id);
    await expect(validate(id, { [method]: ['000000'] })).rejects.toThrow(WRONG);
    expect((await enrolIn(id)).code()).toBe(ann.code());
    const late = await waiting('ann');
    const other = await enrolIn(late);
    expect((await validate(id, { [method]: [ann.code()] }))?.auth).toBeDefined();
    await expect(validate(late, { [method]: [other.code()] })).rejects.toThrow(WRONG);
    await expect(enrolIn(late)).rejects.toThrow('already enrolled in MFA');
    expect((await logIn('ann')).demand?.rules[0]?.any[0]?.mayEnrol).toBe(false);
    expect((await logIn('ann', `${method}:${ann.code(1)}`)).auth).toBeDefined();
  });

  it('get none after self-enrollment was turned off, even if it had begun', async () => {
    const { waiting, validate, enrolIn, method, ask } = await newUser();
    const id = await waiting('ann');
    const ann = await enrolIn(id);
    await ask('update', `mfa/method/totp/${method}`, { issuer: 'Coffer', enable_self_enrollment: false });
    await expect(validate(id, { [method]: [ann.code()] })).rejects.toThrow('not present in entity');
  });

  it('get none by which they pass by another factor that they have', async () => {
    const { rule, enrol, waiting, validate, enrolIn, method, ...w } = await newUser();
    const strong = await w.makeMethod();
    await rule('all', [strong, method]);
    await enrol(strong, 'ann');
    await expect(enrolIn(await waiting('ann'))).rejects.toThrow('already enrolled in MFA');
    // Another rule lets them enrol, which must not satisfy the first.
    await rule('more', [method]);
    const id = await waiting('ann');
    const weak = await enrolIn(id);
    await expect(validate(id, { [method]: [weak.code()] })).rejects.toThrow('failed to satisfy enforcement all');
  });

  it('get none by which they skip a provider', async () => {
    const { ask, rule, logIn, enrol, waiting, validate, enrolIn, method } = await newUser();
    const settings = { integration_key: 'i', secret_key: 's', api_hostname: '127.0.0.1:1' };
    const duo = String((await ask('update', 'mfa/method/duo', settings))?.data?.method_id);
    await rule('all', [duo, method]);
    const { demand } = await logIn('ann');
    expect(demand?.rules[0]?.any.map(({ mayEnrol }) => mayEnrol)).toEqual([false, false]);
    await expect(enrolIn(await waiting('ann'))).rejects.toThrow('identity/mfa/method/totp/generate');

    // Another enforcement lets them enroll, which must not satisfy the first.
    await rule('more', [method]);
    const id = await waiting('ann');
    const pending = await enrolIn(id);
    await expect(validate(id, { [method]: [pending.code()] })).rejects.toThrow('failed to satisfy enforcement all');

    const generated = await enrol(method, 'ann');
    expect((await logIn('ann', `${method}:${generated.code()}`)).auth).toBeDefined();
  });

  it('get none where the method does not say so, or no login waits', async () => {
    const { waiting, enrolIn, ...w } = await newUser();
    const closed = await w.makeMethod();
    await w.rule('all', [closed]);
    await expect(enrolIn(await waiting('ann'), closed)).rejects.toThrow('self-enrollment is not enabled');
    await expect(enrolIn('none', closed)).rejects.toThrow('invalid request ID');
  });
});
