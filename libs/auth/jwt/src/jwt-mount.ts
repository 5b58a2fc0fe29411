import { FairTurns } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';
import type { Config } from './config.ts';
import { Issuer } from './issuer.ts';
import { LoginRecords } from './oidc/login-records.ts';
import { LoginStates } from './oidc/login-state.ts';

/** Questions of one mount that its provider has at once. */
const QUESTIONS_MAX = 8;

/** One mount of the method, with the issuer of its configuration. */
export class JwtMount {
  readonly mount: MountContext;
  /** Logins with a browser. */
  readonly states: LoginStates;
  readonly records = new LoginRecords();
  /** Anybody can begin a login and bring a code that is made up, and the provider is asked for each. */
  readonly turns: FairTurns;
  #open: { readonly revision: string; readonly issuer: Issuer } | undefined;

  constructor(mount: MountContext) {
    this.mount = mount;
    this.states = new LoginStates(mount);
    this.turns = new FairTurns(mount.clock, QUESTIONS_MAX);
  }

  /** The issuer of the stored configuration, with the keys that are known of it. */
  issuerOf(config: Config): Issuer {
    if (this.#open?.revision === config.revision) return this.#open.issuer;
    // Logins that use the former one end by themselves, and so do its connections.
    const issuer = new Issuer(config, this.mount, true);
    this.#open = { revision: config.revision, issuer };
    return issuer;
  }

  close(): void {
    this.#open?.issuer.close();
  }
}
