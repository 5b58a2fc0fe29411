/** The Azure and Google Cloud engines, against the project's mocks. */
import assert from 'node:assert/strict';
import { grants } from '../../../vault/cloud-engines/azure-scenarios.mjs';
import { ROLESET } from '../../../vault/cloud-engines/gcp-scenarios.mjs';
import { reachableProviders } from './providers.mjs';

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  {
    name: 'azure-credentials-revoke',
    covers: 'secrets/azure',
    async prepare(server) {
      const { azure } = await server.once(reachableProviders);
      await server.mount('azure');
      await server.write('azure/config', azure.engineConfig);
      await server.write('azure/roles/app', grants(azure));
      const exists = (clientId) => azure.applications.values().some(({ appId }) => appId === clientId);
      return async () => {
        const { data, lease_id } = await server.json('GET', 'azure/creds/app');
        assert.ok(exists(data.client_id));
        await server.write('sys/leases/revoke', { lease_id, sync: true });
        assert.ok(!exists(data.client_id));
      };
    },
  },
  {
    name: 'gcp-access-token',
    covers: 'secrets/gcp',
    async prepare(server) {
      const { google } = await server.once(reachableProviders);
      const project = `projects/${ROLESET.project}`;
      if (!google.policies.has(project)) google.policies.set(project, {});
      await server.mount('gcp');
      await server.write('gcp/config', { credentials: google.createKey(google.createAccount(server.id)) });
      await server.write(`gcp/roleset/${server.id}`, ROLESET);
      return async () => assert.ok((await server.read(`gcp/roleset/${server.id}/token`)).token);
    },
  },
];
