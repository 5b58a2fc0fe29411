import { definePath } from '@coffer/sdk';
import type { Consul } from './consul.ts';

export const checkPath = definePath('check', {
  fields: {},
  help: { synopsis: 'Says whether Consul answers, and lets the token of the mount write others. It changes nothing.' },
  update: {
    summary: 'Try the access',
    handler: async (consul: Consul, _fields, { request }): Promise<undefined> => {
      const api = await consul.api();
      // There is no such token, and only who may write tokens hears that.
      const accessor = consul.mount.random.uuid();
      await api.deleteToken(accessor, { consulNamespace: '', partition: '' }, request.signal);
    },
  },
});
