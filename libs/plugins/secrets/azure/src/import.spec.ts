import { httpClient } from '@coffer/http-client';
import type { HttpClientOptions } from '@coffer/http-client';
import { openEngine } from '@coffer/testing';
import { AzureDirectory } from '@coffer/testing/clouds';
import { AzureEngine } from './azure.engine.ts';

const azure = await new AzureDirectory().open();
class Mocked extends AzureEngine {
  protected override readonly connect = (given: HttpClientOptions) =>
    azure.redirect(httpClient({ ...given, retriesMax: 0 }));
}
const engine = await openEngine(new Mocked());
beforeAll(() => engine.update('config', azure.engineConfig));
afterAll(() => Promise.all([engine.close(), azure.close()]));

const PERSISTENT = {
  persist_app: true,
  azure_roles: JSON.stringify([{ role_name: 'Reader', role_id: 'r', scope: azure.scope }]),
  application_id: 'client',
  application_object_id: 'app',
  sp_object_id: 'sp',
  role_assignment_ids: `${azure.scope}/providers/Microsoft.Authorization/roleAssignments/1`,
};

it.each([
  [{ role_assignment_ids: [] }, 'persist_app needs'],
  [{ role_assignment_ids: azure.scope }, 'persist_app needs'],
  [{ sp_object_id: '' }, 'persist_app needs'],
  [{ application_id: '' }, 'application_id is required'],
])('rejects a role with %j, whose objects it could not remove exactly', async (fields, message) => {
  await expect(engine.update('import/roles/a', { ...PERSISTENT, ...fields })).rejects.toThrow(message);
});

it('imports a role once, and takes it back without a request to Azure', async () => {
  const asked = azure.asked.length;
  await engine.update('import/roles/b', PERSISTENT);
  await expect(engine.update('import/roles/b', PERSISTENT)).rejects.toThrow('already exists');
  await engine.delete('import/roles/b');
  await engine.clock.skipPauses(engine.idle());
  expect([await engine.read('roles/b'), azure.asked.slice(asked)]).toEqual([undefined, []]);
});

it('does not give the client secret a second key ID, which a rotation would delete', async () => {
  for (const key_id of ['k1', 'k1']) await engine.update('import/root', { key_id });
  await expect(engine.update('import/root', { key_id: 'k2' })).rejects.toThrow('has another one');
});
