import { ApiError } from '@coffer/api-client';
import type { ApiClient } from '@coffer/api-client';
import { prettyJson, sortedMaps } from '@coffer/go-encodings';
import { parseJsonFile, readFailureOf, readTextFile } from '@coffer/kernel';
import type { CommandContext } from '../../command.ts';
import { CommandError, failure, withErrorPrefix } from '../../command-error.ts';
import { cleanPath } from '../../commands/generic.ts';
import { UsageError } from '../../flags.ts';
import { titledTable } from '../../output/table.ts';
import { codeOfStatus } from './finding.ts';
import type { Finding, Status } from './finding.ts';
import { CheckSettings } from './health-check.ts';
import type { HealthCheck } from './health-check.ts';
import { hardwareBackedRoot, rootIssuedLeaves } from './issuer-checks.ts';
import { readable } from '../issuer.ts';
import { MountReader, Unreadable } from './mount-reader.ts';
import type { Data } from './mount-reader.ts';
import { roleAllowsGlobWildcards, roleAllowsLocalhost, roleNoStoreFalse } from './role-checks.ts';
import { allowAcmeHeaders, allowIfModifiedSince, auditVisibility } from './tuning-checks.ts';
import { enableAcmeIssuance, enableAutoTidy, tidyLastRun, tooManyCerts } from './upkeep-checks.ts';
import { caValidityPeriod, crlValidityPeriod } from './validity-checks.ts';

/** In the order in which they run and print. */
const CHECKS: readonly HealthCheck[] = [
  caValidityPeriod,
  crlValidityPeriod,
  hardwareBackedRoot,
  rootIssuedLeaves,
  roleAllowsLocalhost,
  roleAllowsGlobWildcards,
  roleNoStoreFalse,
  auditVisibility,
  allowIfModifiedSince,
  enableAutoTidy,
  tidyLastRun,
  tooManyCerts,
  enableAcmeIssuance,
  allowAcmeHeaders,
];

/** From which status on the exit code is not 0, by `-return-indicator`. */
const INDICATORS: Readonly<Record<string, Status>> = {
  default: 'informational',
  informational: 'informational',
  warning: 'warning',
  critical: 'critical',
  permission: 'invalid_version',
};

const FAILED = 'Failed to run health check';

/** `pki health-check`. @returns the exit code: 0, or that of the worst finding */
export async function runHealthCheck(context: CommandContext): Promise<number> {
  const { client, args, flags, print } = context;
  const indicator = flags.text('return-indicator') || 'default';
  const from = INDICATORS[indicator];
  if (from === undefined)
    throw new UsageError(
      `Invalid flag -return-indicator=${indicator}: expected one of ${Object.keys(INDICATORS).join(', ')}`,
    );
  if (flags.bool('list')) return listChecks(context);
  const mount = cleanPath(args[0] ?? '');
  await checkType(client, mount);
  const configured = configuredChecks(context);
  const reader = new MountReader(client, mount);
  const results: Record<string, readonly Finding[]> = {};
  for (const [check, settings] of configured) results[check.name] = await findingsOf(check, reader, settings);
  if (!print.value(sortedMaps(inJson(results))))
    for (const [name, findings] of Object.entries(results)) {
      const rows = findings.map(({ status, endpoint, message }) => [status, endpoint, message]);
      print.line(`${name}\n${'-'.repeat(name.length)}`);
      print.line(`${titledTable(['status', 'endpoint', 'message'], rows)}\n\n`);
    }
  const worst = Math.max(0, ...Object.values(results).flatMap((all) => all.map(({ status }) => codeOfStatus(status))));
  return worst >= codeOfStatus(from) ? worst : 0;
}

const inJson = (results: Readonly<Record<string, readonly Finding[]>>): Data =>
  Object.fromEntries(
    Object.entries(results).map(([name, findings]) => [
      name,
      findings.map(({ status, endpoint, message }) => ({
        status_code: codeOfStatus(status),
        status,
        endpoint,
        message,
      })),
    ]),
  );

function listChecks({ print }: CommandContext): number {
  const settings = sortedMaps(Object.fromEntries(CHECKS.map((check) => [check.name, check.settings])));
  if (print.value(settings)) return 0;
  print.line(`Default health check config:\n${prettyJson(settings)}`);
  return 0;
}

/** The checks that are to run. @throws UsageError */
function configuredChecks({ flags }: CommandContext): readonly (readonly [HealthCheck, CheckSettings])[] {
  const path = flags.text('health-config');
  const changes = path ? readChanges(path) : {};
  return CHECKS.map((check) => [check, new CheckSettings(check, (changes[check.name] ?? {}) as Data)] as const).filter(
    ([, settings]) => settings.isEnabled(!flags.bool('default-disabled')),
  );
}

/** @throws UsageError */
function readChanges(path: string): Data {
  const refuse = (why: string): UsageError => new UsageError(`Failed to read configuration file ${path}: ${why}`);
  try {
    const value = parseJsonFile(readTextFile(path));
    if (typeof value === 'object' && value !== null && Object.values(value).every((one) => typeof one === 'object'))
      return value as Data;
  } catch (error) {
    throw refuse(readFailureOf(error));
  }
  throw refuse('expected a JSON object with an object for each check');
}

async function findingsOf(
  check: HealthCheck,
  reader: MountReader,
  settings: CheckSettings,
): Promise<readonly Finding[]> {
  try {
    return await withErrorPrefix(FAILED, readable(check.run(reader, settings)), 1);
  } catch (error) {
    if (error instanceof Unreadable) return [error.finding];
    throw error;
  }
}

/** What the mount is, tells its path, or for a token that may not ask, its certificate. @throws CommandError */
async function checkType(client: ApiClient, mount: string): Promise<void> {
  const ask = async (path: string): Promise<Data | undefined> => {
    try {
      return (await client.send({ method: 'GET', path }))?.data ?? undefined;
    } catch (error) {
      // What the token may not ask, or the server does not have.
      if (error instanceof ApiError && error.status < 500) return undefined;
      throw failure(FAILED, error, 1);
    }
  };
  const { type } = (await ask(`sys/internal/ui/mounts/${mount}`)) ?? {};
  if (type === 'pki' && !mount.startsWith('auth/')) return;
  if (type === undefined && (await ask(`${mount}/cert/ca`))?.['certificate'] !== undefined) return;
  const found = typeof type === 'string' ? `its type is ${type}` : 'no PKI engine is mounted there';
  throw new CommandError(`refusing to run PKI health-check on ${mount}: ${found}`, 1);
}
