import { ConfigError } from '@coffer/config';
import { API_VERSION, COFFER_VERSION, parseTruth } from '@coffer/kernel';
import type { ListenerSettings } from './settings.ts';

/**
 * The version that every listener reports in place of the cluster's own. `+coffer.X.Y.Z` stays first in the metadata,
 * where released clients look for it, and Terraform's provider finds `ent` anywhere in the metadata.
 *
 * @param configured `reported_version`
 * @throws ConfigError
 */
export function versionOptions(
  configured?: string,
  env: NodeJS.ProcessEnv = process.env,
): Pick<ListenerSettings['handler'], 'reportedVersion'> {
  const name = 'COFFER_HYPHENATED_VERSION';
  const hyphenates = parseTruth(env[name] || 'false');
  if (hyphenates === undefined)
    throw new ConfigError(`environment variable ${name}`, undefined, 'expected true or false');
  const wanted = env.COFFER_REPORTED_VERSION || configured;
  if (!wanted && !hyphenates) return {};
  const [, release, enterprise] = /^(\d+\.\d+\.\d+)(\+ent)?$/.exec(wanted || API_VERSION) ?? [];
  if (release === undefined) {
    const source = env.COFFER_REPORTED_VERSION ? 'environment variable COFFER_REPORTED_VERSION' : 'reported_version';
    throw new ConfigError(source, undefined, `expected a version such as ${API_VERSION} or ${API_VERSION}+ent`);
  }
  const versionOf = (isEnterprise: boolean): string => {
    const metadata = `coffer.${COFFER_VERSION}${isEnterprise ? '.ent' : ''}`;
    return `${release}+${hyphenates ? metadata.replaceAll('.', '-') : metadata}`;
  };
  if (!wanted) return { reportedVersion: { community: versionOf(false), enterprise: versionOf(true) } };
  const version = versionOf(enterprise !== undefined);
  return { reportedVersion: { community: version, enterprise: version } };
}
