import { definePath, returns } from '@coffer/sdk';
import type { Consul } from './consul.ts';

export const checkPath = definePath('check', {
  fields: {},
  help: { synopsis: 'Tests that Consul is reachable and that the token has ACL write permission. Changes nothing.' },
  effect: 'ordinary',
  update: {
    summary: 'Test the credentials',
    response: returns.empty,
    handler: async (consul: Consul, _fields, { request }): Promise<undefined> => {
      const api = await consul.api();
      // There is no such token, and only who may write tokens hears that.
      const accessor = consul.mount.random.uuid();
      await api.deleteToken(accessor, { consulNamespace: '', partition: '' }, request.signal);
    },
  },
});
