import type { ExternalSessions, SessionFinding } from '@coffer/sdk';
import type { Ldap } from './ldap.ts';

const FINDING: SessionFinding = { unknown: 'LDAP cannot close a connection that is bound: close it at the directory' };

/** A new password does not end a connection that was bound with the former one, and the protocol cannot find it. */
export const externalSessions: ExternalSessions<Ldap> = {
  terminate: () => Promise.resolve(FINDING),
  find: () => Promise.resolve(FINDING),
};
