import { DirectoryPool, bindCredential } from '@coffer/ldap-client';
import type { DirectoryError, PeopleConfig } from '@coffer/ldap-client';
import { AskedOnce, Complaints, PasswordSeal } from '@coffer/outside-login';
import { FallbackCredentials } from '@coffer/schedule';
import type { MountContext, RequestContext } from '@coffer/sdk';
import { personOf } from './ask-directory.ts';
import type { Credentials, Person } from './ask-directory.ts';
import { BindTimes } from './bind-times.ts';
import { CONFIG, configs } from './config.ts';
import type { LdapConfig } from './config.ts';

/** A mount of the method: what its paths share. */
export class Ldap {
  readonly mount: MountContext;
  readonly fallbacks: FallbackCredentials<LdapConfig>;
  readonly bindTimes: BindTimes;
  readonly directories: DirectoryPool;
  readonly passwords: PasswordSeal;
  readonly #persons = new AskedOnce<Person>();
  readonly #complaints: Complaints;

  constructor(mount: MountContext) {
    this.mount = mount;
    this.fallbacks = new FallbackCredentials(mount, bindCredential(configs, CONFIG));
    this.bindTimes = new BindTimes(mount);
    this.directories = new DirectoryPool(mount.clock);
    this.passwords = new PasswordSeal(mount);
    this.#complaints = new Complaints(mount);
  }

  /** Tells the operator what is wrong with the directory. Its words may quote the name that a stranger gave. */
  noteTrouble({ code, message: reason }: DirectoryError): void {
    this.#complaints.log(
      'login failed because of an LDAP error; check the LDAP server and the configuration',
      { reason },
      String(code),
    );
  }

  /** @throws RequestError as `personOf` */
  personFor(context: RequestContext, config: PeopleConfig, credentials: Credentials): Promise<Person> {
    return this.#persons.ask(context.request, { config, credentials }, async () =>
      personOf(this, await this.fallbacks.resolve(config), credentials, context),
    );
  }
}
