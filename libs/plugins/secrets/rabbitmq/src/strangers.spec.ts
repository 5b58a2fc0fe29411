import { STRANGE_ANSWERS, openEngine, withStranger } from '@coffer/testing';
import { RabbitmqEngine } from './rabbitmq.engine.ts';
import { userSecret } from './user.ts';

const AWAY = { code: 'outside-failed' };

it.each(STRANGE_ANSWERS)('takes nothing for done where a stranger answers %d %j', (status, body) =>
  withStranger(status, body, async (url) => {
    const engine = await openEngine(new RabbitmqEngine());
    await engine.update('config/connection', {
      connection_uri: url,
      username: 'a',
      password: 'b',
      verify_connection: false,
    });
    await engine.update('roles/app', { tags: 'management' });
    await expect(engine.read('creds/app')).rejects.toMatchObject(AWAY);
    await expect(engine.revoke({ secret: userSecret.grant({ username: 'ann' }) })).rejects.toMatchObject(AWAY);
    await expect(engine.update('check')).rejects.toMatchObject(AWAY);
    await engine.close();
  }),
);
