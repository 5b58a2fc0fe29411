import { definePath } from '@coffer/sdk';
import type { Ldap } from './ldap.ts';

export const checkPath = definePath('check', {
  fields: {},
  help: { synopsis: 'Says whether the directory answers, and lets binddn in. It changes nothing.' },
  update: {
    summary: 'Try the connection',
    handler: async (ldap: Ldap, _fields, { request }): Promise<undefined> => {
      // To be let in is all that is asked for.
      await ldap.ask(request.signal, () => Promise.resolve(), request.deadlineMs);
    },
  },
});
