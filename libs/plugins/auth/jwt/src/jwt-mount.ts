import { httpClient } from '@coffer/http-client';
import type { HttpClient } from '@coffer/http-client';
import { loginSemaphore } from '@coffer/sdk';
import type { MountContext, Semaphore } from '@coffer/sdk';
import type { Config } from './config.ts';
import { workspaceSettings } from './gsuite/settings.ts';
import { Workspace } from './gsuite/workspace.ts';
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
  readonly semaphore: Semaphore;
  #open: { readonly revision: string; readonly issuer: Issuer } | undefined;
  #workspace: { readonly revision: string; readonly directory: Workspace | undefined } | undefined;
  readonly #google: HttpClient;

  /** @param google asks Google Workspace */
  constructor(mount: MountContext, google: HttpClient = httpClient()) {
    this.#google = google;
    this.mount = mount;
    this.states = new LoginStates(mount);
    this.semaphore = loginSemaphore(mount.clock, QUESTIONS_MAX);
  }

  /** The issuer of the stored configuration, with the keys that are known of it. */
  issuerOf(config: Config): Issuer {
    if (this.#open?.revision === config.revision) return this.#open.issuer;
    // Logins that use the former one end by themselves, and so do its connections.
    const issuer = new Issuer(config, this.mount, true);
    this.#open = { revision: config.revision, issuer };
    return issuer;
  }

  /** The directory of the stored configuration; undefined unless its provider is `gsuite`. */
  workspaceOf({ revision, provider }: Config): Workspace | undefined {
    if (this.#workspace?.revision !== revision) {
      const settings = workspaceSettings(provider);
      this.#workspace = { revision, directory: settings && new Workspace(settings, this.#google, this.mount) };
    }
    return this.#workspace.directory;
  }

  close(): void {
    this.#google.close();
    this.#open?.issuer.close();
  }
}
