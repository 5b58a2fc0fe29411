import { rmSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { ApiClient } from '@coffer/api-client';
import { withoutSlashes } from '@coffer/kernel';
import { environmentPath, isName, readProject } from '@coffer/projects';
import type { CommandContext } from '../command.ts';
import { UsageError } from '../flags.ts';
import { fromEnvironment } from '../http-flags.ts';
import { codeOf } from '../key-values.ts';
import { loginMethod } from '../login-methods.ts';
import { saveApproval } from './approve-login.ts';
import { PROJECT_FILE } from './find-project.ts';
import { parseProject } from './project-file.ts';
import { withProjects } from './project-requests.ts';

/** `coffer project init`. @throws UsageError, SetupError */
export async function initProject(context: CommandContext): Promise<number> {
  const { flags, args, env, client, print, program } = context;
  const address = flags.text('address') || fromEnvironment(env, 'ADDR');
  if (address === undefined) throw new UsageError("Give the server's address with -address or VAULT_ADDR.");
  const method = flags.text('method');
  if (method === undefined && (flags.has('login-path') || flags.has('role')))
    throw new UsageError('-login-path and -role need -method.');
  if (method !== undefined && !(await loginMethod(method, context)))
    throw new UsageError(`-method: unknown auth method ${JSON.stringify(method)}`);

  const [name = ''] = args;
  const isOfProject = args.length === 1 && isName(name);
  const environments = environmentsOf(isOfProject ? await projectPaths(context, name) : args);
  const contents = {
    address,
    namespace: withoutSlashes(client.settings.namespace ?? '') || undefined,
    login: method && { method, path: flags.text('login-path'), role: flags.text('role') },
    resolve_references: flags.boolOr('resolve-references'),
    // Optional in project files, and off there by default.
    ...(isOfProject && { recursive: true, reference_scope: 'environment', export_resolves_references: true }),
    default_environment: [...environments.keys()][0],
    environments: Object.fromEntries(environments),
  };
  const text = `${JSON.stringify(contents, undefined, 2)}\n`;
  const project = parseProject(text, resolve(PROJECT_FILE));
  try {
    // Writing over it would follow a link.
    if (flags.bool('force')) rmSync(project.file, { force: true });
    writeFileSync(project.file, text, { flag: 'wx' });
  } catch (error) {
    if (codeOf(error) !== 'EEXIST') throw error;
    throw new UsageError(`${project.file} exists already. Edit it, or replace it with -force.`);
  }
  saveApproval(context, project, project.login);
  print.line(`Success! Wrote ${PROJECT_FILE}. It holds no secrets: commit it.`);
  print.line(`Next: "${program} login", then "${program} run -- COMMAND".`);
  return 0;
}

/** Only this form of the command asks the server, and so needs the stored token. */
async function projectPaths(context: CommandContext, name: string): Promise<readonly string[]> {
  const { settings } = context.client;
  const client = new ApiClient({ ...settings, token: settings.token ?? (await context.helper()).get() });
  const project = await withProjects({ ...context, client }, 'Error reading the project', (send) =>
    readProject(send, name),
  );
  return project.environments.map((each) => `${each.name}=${environmentPath(project, each.name)}`);
}

function environmentsOf(args: readonly string[]): ReadonlyMap<string, { readonly paths: readonly string[] }> {
  const environments = new Map<string, { readonly paths: readonly string[] }>();
  for (const arg of args) {
    const [, name, path] = /^(\w[\w.-]*)=(.+)$/.exec(arg) ?? [];
    if (name === undefined || path === undefined)
      throw new UsageError(`Expected ENVIRONMENT=PATH, such as dev=secret/shop/dev, but got ${JSON.stringify(arg)}`);
    environments.set(name, { paths: [...(environments.get(name)?.paths ?? []), path] });
  }
  return environments;
}
