import { STRANGE_ANSWERS, openEngine, withStranger } from '@coffer/testing';
import { AwsEngine } from './aws.engine.ts';
import { userSecret } from './iam-user.ts';

const AWAY = { code: 'outside-failed' };

it.each(STRANGE_ANSWERS)('takes nothing for done where a stranger answers %d %j', (status, body) =>
  withStranger(status, body, async (url) => {
    const engine = await openEngine(new AwsEngine());
    const places = { iam_endpoint: url, sts_endpoint: url };
    await engine.update('config/root', { access_key: 'own', secret_key: 'secret', max_retries: 0, ...places });
    await engine.update('roles/user', { credential_type: 'iam_user', iam_groups: 'readers' });
    await engine.update('roles/session', { credential_type: 'session_token' });
    for (const path of ['creds/user', 'creds/session', 'config/rotate-root'])
      await expect(engine.update(path)).rejects.toMatchObject(AWAY);
    expect((await engine.read('config/root'))?.data?.access_key).toBe('own');
    const secret = userSecret.grant({ id: 'an-id', username: 'ann', madeMs: 0 });
    await expect(engine.revoke({ secret })).rejects.toMatchObject(AWAY);
    await expect(engine.update('check')).rejects.toMatchObject(AWAY);
    await engine.close();
  }),
);
