/** What the user has approved, and the token for each server, in `~/.coffer`. */
import { hash } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { readFailureOf } from '@coffer/kernel';
import type { Environment } from '../http-flags.ts';
import { StoreError, externalHelper, fileHelper, helperProgram } from '../token-helper.ts';
import type { TokenHelper } from '../token-helper.ts';
import type { Project, ProjectLogin } from './project-file.ts';

/** A namespace has its own auth methods and administrators, so it counts as another server. */
type Server = Pick<Project, 'address' | 'namespace'>;

const keyOf = ({ address, namespace }: Server, login?: ProjectLogin): string =>
  JSON.stringify({ address, namespace, method: login?.method, path: login?.path });

/** A file for each entry, so that commands that run at the same time lose nothing. */
function entry(directory: string, key: string): TokenHelper {
  const path = join(homedir(), '.coffer', directory, hash('sha256', key));
  const file = fileHelper(path);
  return {
    get: () => file.get(),
    store(text) {
      try {
        mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
      } catch (error) {
        throw new StoreError(`${dirname(path)}: ${readFailureOf(error)}`);
      }
      file.store(text);
    },
  };
}

/** Whether the user has agreed to use this server and, if one is given, this auth method on it. */
export const isApproved = (server: Server, login?: ProjectLogin): boolean =>
  entry('approved', keyOf(server, login)).get() !== undefined;

/** @throws StoreError */
export function approve(server: Server, login?: ProjectLogin): void {
  for (const key of new Set([keyOf(server), keyOf(server, login)])) entry('approved', key).store(key);
}

/** The key names the file, so that another repository for the same server does not inherit the approval. */
const variableKeyOf = ({ file, address, namespace }: Project, variable: string): string =>
  JSON.stringify({ file: resolve(file), address, namespace, variable });

/** The names of the file's `allow_env` that the user has not agreed to. */
export const unapprovedVariables = (project: Project): readonly string[] =>
  project.allowedVariables.filter((name) => entry('approved', variableKeyOf(project, name)).get() === undefined);

/** @throws StoreError */
export function approveVariables(project: Project): void {
  for (const name of project.allowedVariables) {
    const key = variableKeyOf(project, name);
    entry('approved', key).store(key);
  }
}

/** Returns no token but that of a login to this server. @throws SetupError */
export async function savedLogin(server: Server, env: Environment): Promise<TokenHelper> {
  const program = await helperProgram(env);
  if (program === undefined) return entry('tokens', keyOf(server));
  // Many token helpers ignore the address, and return their last token.
  const helper = externalHelper(program, { ...env, VAULT_ADDR: server.address, VAULT_NAMESPACE: server.namespace });
  const digest = entry('token-digests', keyOf(server));
  return {
    get() {
      const token = helper.get();
      return token !== undefined && hash('sha256', token) === digest.get() ? token : undefined;
    },
    store(token) {
      helper.store(token);
      digest.store(hash('sha256', token));
    },
  };
}
