import type { Connection, ConnectionOptions } from '../connection.ts';
import type { FlagValues } from '../flags.ts';
import { SetupError, clientSettings, fromEnvironment, givenAddress } from '../http-flags.ts';
import type { Environment } from '../http-flags.ts';
import { tokenHelper } from '../token-helper.ts';
import type { TokenHelper } from '../token-helper.ts';
import { canonicalAddress, readProject } from './project-file.ts';
import type { Project } from './project-file.ts';
import { isApproved, savedLogin } from './saved-logins.ts';

/** A project file, and what it decides for one command. */
export interface ActiveProject extends Project {
  /** `override`: the user has named another server, so the file's namespace and login do not apply. */
  readonly addressSource: 'file' | 'user' | 'override';
}

/**
 * Flags and variables come before the file. The user's credentials (`VAULT_TOKEN`, `VAULT_MFA`, `~/.vault-token`) go
 * only to an address that the user has named.
 *
 * @throws SetupError
 */
export async function projectConnection(
  file: string,
  flags: FlagValues,
  env: Environment,
  { withoutStoredToken, asksForApproval }: ConnectionOptions,
): Promise<Connection> {
  const project = readProject(file);
  const given = givenAddress(flags, env);
  const address = canonicalAddress(given ?? project.address);
  const addressSource = given === undefined ? 'file' : address === project.address ? 'user' : 'override';
  const server = { address, namespace: addressSource === 'override' ? undefined : project.namespace };
  const isOfFile = addressSource === 'file';
  if (isOfFile && !asksForApproval && !isApproved(server))
    throw new SetupError(
      `Nothing was sent: ${file} names the server ${address}, which you have not approved.\n` +
        'Run "coffer login", or set VAULT_ADDR to use a token that you have already.',
    );
  const hasOwnNamespace = flags.has('namespace') || fromEnvironment(env, 'NAMESPACE') !== undefined;
  // It may be another name of the same server, where a write would go to the root namespace.
  if (addressSource === 'override' && project.namespace !== undefined && !hasOwnNamespace)
    throw new SetupError(
      `Nothing was sent: ${file} names the namespace "${project.namespace}" of ${project.address}, not of ${address}.\n` +
        'Choose one with -namespace or VAULT_NAMESPACE ("root" for none), or set COFFER_PROJECT=off.',
    );

  const helper = async (): Promise<TokenHelper> => {
    const saved = await savedLogin(server, env);
    return isOfFile ? saved : withFallback(saved, await tokenHelper(env));
  };
  const ownToken = fromEnvironment(env, 'TOKEN');
  const token = (isOfFile ? undefined : ownToken) ?? (withoutStoredToken ? undefined : (await helper()).get());
  const variables = {
    ...env,
    COFFER_NAMESPACE: fromEnvironment(env, 'NAMESPACE') ?? server.namespace,
    ...(isOfFile && { COFFER_ADDR: address, COFFER_MFA: '', VAULT_MFA: '' }),
  };
  const isNewNamespace = project.namespace !== undefined && !hasOwnNamespace && !asksForApproval && !isApproved(server);
  const warnings = {
    file: ownToken && `VAULT_TOKEN is not used, because the address comes from ${file}. To use it, set VAULT_ADDR too.`,
    user: isNewNamespace ? `Using the namespace "${project.namespace}" of ${file}.` : undefined,
    override: `Using ${address}, not ${project.address} of ${file}.`,
  };
  return {
    settings: clientSettings(flags, variables, token),
    helper,
    project: { ...project, addressSource },
    warning: warnings[addressSource],
  };
}

/** A login goes to both, because other tools read only the user's token helper. */
const withFallback = (first: TokenHelper, second: TokenHelper): TokenHelper => ({
  get: () => first.get() ?? second.get(),
  store(token) {
    first.store(token);
    second.store(token);
  },
});
