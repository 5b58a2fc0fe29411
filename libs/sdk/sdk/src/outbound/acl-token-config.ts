import { lostRootCredential } from '../lost-writes.ts';
import type { RecordKind } from '../record-kinds.ts';
import { keepConfig } from './kept-config.ts';
import type { RootCredential } from './kept-config.ts';

/** The connection to a server with an ACL system that the mount may have bootstrapped. */
export interface AclTokenConfig {
  readonly address: string;
  /** Creates and deletes tokens. Secret. */
  readonly token: string;
  /** Coffer has got the token by bootstrapping the ACL system, so nobody else has it. */
  readonly isBootstrapped?: boolean | undefined;
  /** PEM. */
  readonly caCert: string;
  readonly clientCert: string;
  /** Secret. */
  readonly clientKey: string;
}

/** Declares what a restore keeps and reports of such a connection, in a mount with `LeaseServers`. */
export function aclTokenRecord<C extends AclTokenConfig>(urlOf: (config: C) => string): RecordKind {
  const credential: RootCredential<C> = {
    hasSecret: ({ token }) => token !== '',
    isMoved: (before, after) => urlOf(before) !== urlOf(after) || before.caCert !== after.caCert,
    withCredentialOf: (config, { token, isBootstrapped, clientCert, clientKey }) => ({
      ...config,
      token,
      isBootstrapped,
      clientCert,
      clientKey,
    }),
  };
  const describe = lostRootCredential<C>(
    ({ address, token }) => ({ username: `the token for ${address}`, secret: token }),
    ({ isBootstrapped }) => isBootstrapped === true,
  );
  return { keep: keepConfig({ credential, hasLeases: true }), describe };
}
