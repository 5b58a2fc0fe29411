import { ROOT_NAMESPACE } from '@coffer/sdk';
import { encodeBase32 } from '@coffer/totp';
import { Authenticator, world } from './mfa-world.fixture.ts';

const ID = '11111111-2222-4333-8444-555555555555';
const KEY = encodeBase32(Buffer.alloc(20, 7));

/** As root, unless told otherwise. */
function importing(root = true) {
  const made = world();
  const take = (path: string, data: Readonly<Record<string, unknown>>) =>
    made.asker.ask('update', `mfa/import/${path}`, data, {
      request: { id: 'a', namespace: ROOT_NAMESPACE, path, data },
      decision: { effect: 'permit', root },
    } as never);
  return { ...made, take };
}

describe('identity/mfa/import', () => {
  it('takes over a method under its id, and keys whose authenticators go on', async () => {
    const { ask, clock, rule, take, validate, waiting } = importing();
    await take(`totp/${ID}`, { issuer: 'Old', method_name: 'phone', digits: 6 });
    // The method has changed since the authenticator got its key.
    const sent = { method_id: ID, entity_id: 'ann', issuer: 'Old', key: KEY, digits: 8, period: 60 };
    await take('totp-key', sent);
    // Begun again, it changes nothing.
    await take(`totp/${ID}`, { issuer: 'New' });
    await take('totp-key', { ...sent, key: encodeBase32(Buffer.alloc(20, 8)) });
    expect((await ask('read', `mfa/method/totp/${ID}`))?.data).toMatchObject({ issuer: 'Old', name: 'phone' });
    await rule('all', [ID]);
    const ofAnn = new Authenticator(`otpauth://totp/a?period=60&digits=8&algorithm=SHA1&secret=${KEY}`, clock);
    const answer = await validate(await waiting('ann'), { phone: [ofAnn.code()] });
    expect(answer).toMatchObject({ auth: { clientToken: expect.stringMatching(/^token-/) as string } });
  });

  it.each([
    ['totp/mine', { issuer: 'Old' }, 'method_id: expected a UUID'],
    [`totp/${ID}`, { issuer: 'Old', digits: 5 }, 'digits can only be 6 or 8'],
    ['totp-key', { issuer: 'Old', key: 'no key!' }, 'key: expected a key in base32'],
    ['totp-key', { issuer: 'Old', key: KEY, method_id: ID }, `method ID "${ID}" does not exist`],
  ])('refuses %s with %j', async (path, sent, reason) => {
    await expect(importing().take(path, sent)).rejects.toThrow(reason);
  });

  it('refuses a name that another method has, and all others than root', async () => {
    const { makeMethod, take } = importing();
    await makeMethod({ method_name: 'phone' });
    await expect(take(`totp/${ID}`, { issuer: 'a', method_name: 'phone' })).rejects.toThrow('another method has the');
    for (const path of [`totp/${ID}`, 'totp-key'])
      await expect(importing(false).take(path, { issuer: 'a' })).rejects.toThrow('only root tokens');
  });
});
