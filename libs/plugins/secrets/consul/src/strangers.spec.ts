import { STRANGE_ANSWERS, openEngine, withStranger } from '@coffer/testing';
import { ConsulEngine } from './consul.engine.ts';
import { tokenSecret } from './token.ts';

const AWAY = { code: 'outside-failed' };

it.each(STRANGE_ANSWERS)('takes nothing for done where a stranger answers %d %j', (status, body) =>
  withStranger(status, body, async (url) => {
    const engine = await openEngine(new ConsulEngine());
    const { host: address } = new URL(url);
    await expect(engine.update('config/access', { address })).rejects.toMatchObject(AWAY);
    await engine.update('config/access', { address, token: 'own' });
    await engine.update('roles/app', { consul_policies: 'plain' });
    await expect(engine.read('creds/app')).rejects.toMatchObject(AWAY);
    const secret = tokenSecret.grant({ accessor: 'an-id', role: 'app', consulNamespace: '', partition: '' });
    await expect(engine.revoke({ secret })).rejects.toMatchObject(AWAY);
    await expect(engine.update('check')).rejects.toMatchObject(AWAY);
    await engine.close();
  }),
);
