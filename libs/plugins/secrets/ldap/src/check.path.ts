import { definePath, returns } from '@coffer/sdk';
import type { Ldap } from './ldap.ts';

export const checkPath = definePath('check', {
  fields: {},
  help: { synopsis: 'Tests that the LDAP server is reachable and accepts the bind credentials. Changes nothing.' },
  effect: 'ordinary',
  update: {
    summary: 'Test the connection',
    response: returns.empty,
    handler: async (ldap: Ldap, _fields, { request }): Promise<undefined> => {
      // To be let in is all that is asked for.
      await ldap.ask(request.signal, () => Promise.resolve(), request.deadlineMs);
    },
  },
});
