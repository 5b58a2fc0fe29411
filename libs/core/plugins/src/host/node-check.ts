import type { NodePluginCheck } from '@coffer/core-api';
import { messageOf } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import type { PluginKind, Registration } from '../catalog.ts';
import { PluginFileError } from './plugin-file.ts';
import { SetupError } from './probe.ts';
import type { Reported } from './probe.ts';

/** A plugin to check. Without a kind, it has to report one. */
export interface Candidate extends Registration {
  readonly kind: PluginKind | undefined;
  readonly name: string;
}

export interface NodeResult extends Omit<NodePluginCheck, 'nodeId'> {
  readonly reported?: Reported;
}

const PROXY_OR_CA = /^(?:(?:https?|no|all)_proxy|SSL_CERT_(?:FILE|DIR)|NODE_EXTRA_CA_CERTS)$/i;
const CLOUD = /^(?:AWS|AZURE|MSI|GOOGLE|GCE|CLOUDSDK|ALICLOUD|OCI)_|^IDENTITY_(?:ENDPOINT|HEADER)$/;

/** Go reads proxy variables in either case, and has its own variable for a CA file. */
const purposeOf = (name: string): string =>
  /_proxy$/i.test(name) ? name.toUpperCase() : name.replace('NODE_EXTRA_CA_CERTS', 'SSL_CERT_FILE');

/** The names of a server's proxy, CA and cloud variables that `env` lacks. */
export function missingVariables(server: NodeJS.ProcessEnv, env: readonly string[]): readonly string[] {
  const registered = new Set(env.map((pair) => purposeOf(pair.slice(0, pair.indexOf('=')))));
  return Object.keys(server)
    .filter((name) => server[name] && (PROXY_OR_CA.test(name) || CLOUD.test(name)) && !registered.has(purposeOf(name)))
    .sort();
}

/** The outcome of one start on this node. @throws StorageError if the node seals or steps down */
export async function checkOnThisNode({ kind, env }: Candidate, probing: Promise<Reported>): Promise<NodeResult> {
  const missingEnv = missingVariables(process.env, env);
  try {
    const reported = await probing;
    if (kind && reported.kind !== kind)
      return { status: 'failed', error: `its type is ${reported.kind}, not ${kind}`, missingEnv };
    return { status: 'ok', error: '', missingEnv, reported };
  } catch (error) {
    if (error instanceof StorageError) throw error;
    return {
      status: 'failed',
      error: messageOf(error),
      missingEnv,
      ...(error instanceof PluginFileError && { problem: error.code }),
      ...(error instanceof SetupError && { hasStarted: true }),
    };
  }
}
