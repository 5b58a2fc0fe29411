import { STRANGE_ANSWERS, openEngine, withStranger } from '@coffer/testing';
import { KubernetesEngine } from './kubernetes.engine.ts';
import { tokenSecret } from './creds.path.ts';

const AWAY = { code: 'outside-failed' };

it.each(STRANGE_ANSWERS)('takes nothing for done where a stranger answers %d %j', (status, body) =>
  withStranger(status, body, async (url) => {
    const engine = await openEngine(new KubernetesEngine());
    await engine.update('config', { kubernetes_host: url, service_account_jwt: 'own', disable_local_ca_jwt: true });
    await engine.update('roles/app', { allowed_kubernetes_namespaces: 'apps', kubernetes_role_name: 'edit' });
    await expect(engine.update('creds/app')).rejects.toMatchObject(AWAY);
    const secret = tokenSecret.grant({
      objects: [{ path: '/api/v1/namespaces/apps/serviceaccounts/ann', uid: 'an-id' }],
    });
    await expect(engine.revoke({ secret })).rejects.toMatchObject(AWAY);
    await expect(engine.update('check')).rejects.toMatchObject(AWAY);
    await engine.close();
  }),
);
