import { isVersion } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';

/** Whether a version is that of a built-in plugin, of any release of this server or of Vault. */
export const isBuiltInVersion = (version: string): boolean => /^v?\d[\w.+-]*[+.]builtin(?:\.[\w.-]+)?$/.test(version);

/** @throws RequestError `bad-request` */
export function checkSemanticVersion(version: string): void {
  if (!isVersion(version.replace(/^v/, ''))) throw badRequest(`version "${version}" is not a valid semantic version`);
}

/**
 * Checks the `plugin_version` of a mount. Each plugin has one version here, the built-in one.
 *
 * @param running that version
 * @returns warnings for the response
 * @throws RequestError for the version of an external plugin
 */
export function checkMountVersion(wanted: string, type: string, running: string): readonly string[] {
  if (wanted === '' || wanted === running) return [];
  if (!isBuiltInVersion(wanted))
    throw badRequest(`plugin not found in the catalog: ${type}, version=${wanted}; plugin_version may be ${running}`);
  return [`plugin_version: the mount runs the built-in plugin of this server, ${running}, instead of ${wanted}`];
}
