import { outcomeOf } from '@coffer/testing';
import { world } from './mfa-world.fixture.ts';

describe('identity/mfa/method', () => {
  it('makes, shows, changes, lists and removes methods', async () => {
    const { ask, makeMethod } = world();
    expect(await ask('list', 'mfa/method')).toBeUndefined();
    const id = await makeMethod({ method_name: 'phone', digits: 8, algorithm: 'SHA256' });
    const shown = {
      algorithm: 'SHA256',
      digits: 8,
      enable_self_enrollment: false,
      id,
      issuer: 'Coffer',
      key_size: 20,
      max_validation_attempts: 5,
      name: 'phone',
      namespace_id: 'root',
      namespace_path: '',
      period: 30,
      qr_size: 200,
      skew: 1,
      type: 'totp',
    };
    for (const path of ['mfa/method', 'mfa/method/totp']) {
      expect((await ask('read', `${path}/${id}`))?.data).toEqual(shown);
      expect((await ask('list', path))?.data).toEqual({ key_info: { [id]: shown }, keys: [id] });
    }
    // What is left out has its default again, but for the name.
    await ask('update', `mfa/method/totp/${id}`, { issuer: 'New', period: '1m' });
    expect((await ask('read', `mfa/method/totp/${id}`))?.data).toMatchObject({
      issuer: 'New',
      period: 60,
      digits: 6,
      name: 'phone',
    });
    expect(await makeMethod({ method_name: 'phone' })).toBe(id);
    await ask('delete', `mfa/method/totp/${id}`);
    await ask('delete', `mfa/method/totp/${id}`);
    expect(await ask('read', `mfa/method/totp/${id}`)).toBeUndefined();
  });

  it.each([
    [{ issuer: '' }, 'issuer must be set'],
    [{ issuer: 'x'.repeat(2000) }, 'too large for a QR code'],
    [{ digits: 5 }, 'digits can only be 6 or 8'],
    [{ period: 0 }, 'period must be greater than zero'],
    [{ skew: 2 }, 'skew must be 0 or 1'],
    [{ algorithm: 'MD5' }, 'unrecognized algorithm'],
    [{ key_size: 0 }, 'key_size must be greater than zero'],
    [{ key_size: 1_000_000 }, 'key_size must be'],
    [{ qr_size: -1 }, 'qr_size must be'],
    [{ qr_size: 100_000 }, 'qr_size must be'],
    [{ max_validation_attempts: -1 }, 'max_validation_attempts must be'],
  ])('refuses %j', async (sent, reason) => {
    const { ask } = world();
    await expect(ask('update', 'mfa/method/totp', { issuer: 'Coffer', ...sent })).rejects.toThrow(reason);
  });

  it('refuses a name that another method has, and changes none that is not there', async () => {
    const { ask, makeMethod } = world();
    await makeMethod({ method_name: 'phone' });
    const other = await makeMethod({ method_name: 'tablet' });
    const change = (id: string) => ask('update', `mfa/method/totp/${id}`, { issuer: 'Coffer', method_name: 'phone' });
    await expect(change(other)).rejects.toThrow('already exists');
    await expect(change('none')).rejects.toMatchObject({ status: 404 });
  });

  it('removes the keys of a method that is gone, also those that another node left', async () => {
    const { ask, clock, enrol, makeMethod, service, store } = world();
    const [first, second] = [await makeMethod(), await makeMethod()];
    for (let count = 0; count < 130; count++) await enrol(first, `ann-${String(count)}`);
    await enrol(second, 'ann');
    const keys = () => store.keys({ from: 'sys/mfa/', to: 'sys/mfa0' });
    await ask('delete', `mfa/method/totp/${first}`);
    expect(await keys()).toHaveLength(133);
    service.activate();
    await clock.advance(1000);
    expect(await keys()).toEqual(['sys/mfa/config/root', `sys/mfa/key/${second}/ann`]);
    service.deactivate();
  });

  it('keeps a method that a rule needs', async () => {
    const { ask, makeMethod, rule } = world();
    const id = await makeMethod();
    await rule('all', [id]);
    await expect(ask('delete', `mfa/method/totp/${id}`)).rejects.toThrow('still used by an enforcement');
  });
});

describe('identity/mfa/method/totp/…', () => {
  it('gives the caller or an entity a key, once, until it is destroyed', async () => {
    const { ask, makeMethod } = world();
    const id = await makeMethod({ qr_size: 0 });
    const own = await ask('update', 'mfa/method/totp/generate', { method_id: id }, 'ann');
    expect(own?.data).toEqual({
      barcode: '',
      url: expect.stringMatching(
        /^otpauth:\/\/totp\/Coffer:ann\?algorithm=SHA1&digits=6&issuer=Coffer&period=30&secret=[A-Z2-7]{32}$/,
      ) as string,
    });
    const sent = { method_id: id, entity_id: 'ann' };
    expect(await ask('update', 'mfa/method/totp/admin-generate', sent)).toEqual({
      warnings: ['Entity already has a secret for MFA method ""'],
    });
    await ask('update', 'mfa/method/totp/admin-destroy', sent);
    expect((await ask('update', 'mfa/method/totp/admin-generate', sent))?.data?.url).not.toBe(own?.data?.url);
  });

  it.each(['admin-generate', 'admin-destroy'])('refuses what is not there: %s', async (path) => {
    const { ask, makeMethod } = world();
    const id = await makeMethod();
    const tell = (sent: object) => outcomeOf(ask('update', `mfa/method/totp/${path}`, { ...sent }));
    expect(await tell({})).toEqual([400, 'missing method ID']);
    expect(await tell({ method_id: 'x', entity_id: 'ann' })).toEqual([
      400,
      'configuration for method ID "x" does not exist',
    ]);
    expect(await tell({ method_id: id })).toEqual([400, expect.stringMatching(/^missing entity/)]);
    expect(await tell({ method_id: id, entity_id: 'none' })).toEqual([400, 'invalid entity ID']);
  });
});

describe('keys', () => {
  it('go with their entity', async () => {
    const { enrol, makeMethod, service, store } = world();
    const id = await makeMethod();
    for (const name of ['ann', 'ann-2', 'bob']) await enrol(id, name);
    await store.transactor().run((tx) => service.forget(tx, 'root', ['ann', 'ann-2']));
    expect(await store.keys({ from: 'sys/mfa/key/', to: 'sys/mfa/key/~' })).toEqual([`sys/mfa/key/${id}/bob`]);
  });
});

describe('identity/mfa/login-enforcement', () => {
  it('makes, shows, changes, lists and removes rules', async () => {
    const { ask, makeMethod, rule } = world();
    const id = await makeMethod();
    await rule('b', [id]);
    await rule('a', [id], { identity_entity_ids: 'ann,bob' });
    await ask('update', 'mfa/login-enforcement/a', { mfa_method_ids: id, auth_method_types: ['approle'] });
    const shown = (await ask('read', 'mfa/login-enforcement/a'))?.data;
    expect(shown).toMatchObject({
      auth_method_accessors: ['userpass_1'],
      auth_method_types: ['approle'],
      identity_entity_ids: ['ann', 'bob'],
      identity_group_ids: [],
      mfa_method_ids: [id],
      name: 'a',
    });
    const listed = await ask('list', 'mfa/login-enforcement');
    expect(listed?.data).toMatchObject({ keys: ['a', 'b'], key_info: { a: shown } });
    await ask('delete', 'mfa/login-enforcement/a');
    await ask('delete', 'mfa/login-enforcement/a');
    expect(await ask('read', 'mfa/login-enforcement/a')).toBeUndefined();
  });

  it('changes a rule that names an entity which is gone by now', async () => {
    const { ask, makeMethod, rule, deleted } = world();
    const id = await makeMethod();
    await rule('a', [id], { identity_entity_ids: 'ann,bob' });
    deleted.add('bob');
    await rule('a', [id], { auth_method_types: 'approle' });
    await rule('a', [id], { identity_entity_ids: 'ann,bob,anna' });
    expect((await ask('read', 'mfa/login-enforcement/a'))?.data).toMatchObject({
      auth_method_types: ['approle'],
      identity_entity_ids: ['ann', 'bob', 'anna'],
    });
    await expect(rule('b', [id], { identity_entity_ids: 'bob' })).rejects.toThrow("entity ids doesn't exist");
  });

  it.each([
    [{ mfa_method_ids: [] }, 'missing method ids'],
    [{ mfa_method_ids: ['none'] }, "one of the provided method ids doesn't exist"],
    [{ auth_method_accessors: [] }, 'One of auth_method_accessors'],
    [{ auth_method_accessors: ['none'] }, 'one of the auth method accessors provided is invalid'],
    [{ auth_method_types: ['none'] }, 'one of the auth method types provided is invalid'],
    [{ identity_group_ids: ['none'] }, "one of the provided group ids doesn't exist"],
    [{ identity_entity_ids: ['none'] }, "one of the provided entity ids doesn't exist"],
  ])('refuses %j', async (sent, reason) => {
    const { makeMethod, rule } = world();
    await expect(rule('a', [await makeMethod()], sent)).rejects.toThrow(reason);
  });
});

describe('sys/mfa/validate', () => {
  it('says what is wrong with a request', async () => {
    const { ask, validate } = world();
    await expect(ask('update', 'mfa/validate', {})).rejects.toThrow('missing request ID');
    await expect(validate('none', { a: ['123456'] })).rejects.toThrow('invalid request ID');
    await expect(validate('none', { a: [123456] })).rejects.toThrow('expected a list of strings for each method');
    await expect(validate('none', { a: { b: 'c' } })).rejects.toThrow('expected a list of strings for each method');
  });
});
