import type { CorePathTraits } from '@coffer/core-api';
import { PathTable } from '@coffer/sdk';
import type { AuthMethodType } from '@coffer/sdk';
import type { Plugin } from './plugin.ts';
import { specialPaths } from './special-paths.ts';

const SUPPORTED = undefined;
const REMOVE = 'remove it';

/** What to do instead of each trait. The compiler rejects a new trait that is missing here. */
const TRAITS: Readonly<
  Record<keyof CorePathTraits | 'actsAs' | 'otherPaths' | 'storedPaths' | 'preview', string | undefined>
> = {
  unauthenticated: SUPPORTED,
  sudo: SUPPORTED,
  login: SUPPORTED,
  clientCertificates: SUPPORTED,
  arbitraryFields: SUPPORTED,
  moreFields: SUPPORTED,
  hidden: SUPPORTED,
  effect: SUPPORTED,
  headers: "tune the mount's passthrough_request_headers instead",
  answerHeaders: "tune the mount's allowed_response_headers instead",
  auditPublicFields: "tune the mount's audit_non_hmac_request_keys instead",
  bodyBytesMax: REMOVE,
  actsAs: REMOVE,
  otherPaths: REMOVE,
  storedPaths: REMOVE,
  preview: REMOVE,
  optionalToken: REMOVE,
  enabledByListener: REMOVE,
  openedToAllBy: REMOVE,
  whileLocked: REMOVE,
  whileSealed: REMOVE,
  noopWhileSealed: REMOVE,
  delegatedLogin: REMOVE,
  rawBody: REMOVE,
  streamedBody: REMOVE,
  anyPatch: REMOVE,
  work: REMOVE,
  localLogin: REMOVE,
  neverWrapped: REMOVE,
  answerDespiteAuditFailure: REMOVE,
  serveDespiteAuditFailure: REMOVE,
  keepsUseCount: REMOVE,
  issues: REMOVE,
  secretAnswer: REMOVE,
  rootNamespaceOnly: REMOVE,
  sinceFormat: REMOVE,
  publicOperations: REMOVE,
  protocolParameters: REMOVE,
  toleratedParameters: REMOVE,
  limitedBy: REMOVE,
  onSecondary: REMOVE,
  awaitsServingSites: REMOVE,
  onFullDisk: REMOVE,
  namespaceOf: REMOVE,
  harmless: REMOVE,
  checksOtherPaths: REMOVE,
  alsoNeeds: REMOVE,
};

/** Members that no server would use, and why. */
const MEMBERS: Readonly<Partial<Record<keyof AuthMethodType, string>>> = {
  cleanUp: 'a plugin is not told that its mount is being disabled',
  secrets: "the server cannot read a plugin's secrets",
  loginAlias: 'user lockout does not apply to plugins',
  aliasName: 'the server does not ask a plugin for the form of an alias name',
  importLogin: 'the server does not ask a plugin about imported tokens',
};

const VERSION = /^v\d+\.\d+\.\d+(-[\w.-]+)?(\+[\w.-]+)?$/;

/**
 * Checks that an engine declares only what works in an external plugin. The server gets the same error when it
 * mounts the plugin.
 *
 * @throws Error that names what cannot work, and what to do
 */
export function checkPlugin<E>(plugin: Plugin<E>): void {
  const { kind, type, version } = plugin as unknown as Plugin;
  const problems: string[] = [];
  if (version !== undefined && !VERSION.test(version)) problems.push(`version "${version}" is not of the form v1.2.3`);
  for (const [name, reason] of Object.entries(MEMBERS))
    if (name in type) problems.push(`the engine has ${name}, but ${reason}: ${REMOVE}`);
  for (const path of type.paths) {
    const declares = `path "${path.pattern}" declares`;
    for (const [name, remedy] of Object.entries(TRAITS))
      if (remedy !== SUPPORTED && Reflect.get(path, name))
        problems.push(`${declares} ${name}, which an external plugin cannot have: ${remedy}`);
    if (Object.values(path.operations).some(({ removes }) => removes))
      problems.push(`${declares} removes, which an external plugin cannot have: ${REMOVE}`);
    if (path.login && (kind !== 'auth' || !path.unauthenticated))
      problems.push(`${declares} login, which needs unauthenticated and a plugin of the kind auth`);
    if (path.clientCertificates && kind !== 'auth')
      problems.push(`${declares} clientCertificates, which needs a plugin of the kind auth`);
  }
  if (problems.length > 0) throw new Error(problems.join('; '));
  specialPaths(new PathTable(type.paths).paths);
}
