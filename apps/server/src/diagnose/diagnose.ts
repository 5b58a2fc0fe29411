import { ConfigError, diagnoseConfig, loadServerConfig } from '@coffer/config';
import type { Finding, ServerConfig } from '@coffer/config';
import { systemClock } from '@coffer/kernel';
import type { Trace } from '@coffer/seals';
import { checkLogFile, logFileSettings } from '../logging/log-file.ts';
import { checkCompatibility } from '../settings/compatibility-setting.ts';
import { loadSettings } from '../settings/load-settings.ts';
import { checkSeeds } from '../seed/seed-values.ts';
import type { LoadFlags } from '../settings/load-settings.ts';
import { folderFindings } from './folder-findings.ts';
import { sealFindings } from './seal-findings.ts';
import { mistakesIn, storageFindings } from './storage-findings.ts';

/** The checks of an HSM have a trace. */
type TracedFinding = Finding & Partial<Trace>;

const MARKS: Readonly<Record<Finding['status'], string>> = {
  ok: '[ success ]',
  warn: '[ warning ]',
  fail: '[ failure ]',
};

/** Checks that `operator diagnose` can leave out, by their names for `-skip`. */
export const SKIPPABLE: Readonly<Record<string, RegExp>> = {
  listener: /^Check Listener/,
  storage: /^Check (Storage|Raft|Disk)/,
  autounseal: /^Check Seal/,
};

/** How `operator diagnose` is asked for. */
export interface DiagnoseWish {
  /** Names of `SKIPPABLE`. */
  readonly skipped?: readonly string[];
  /** In the form of Vault's program. */
  readonly inJson?: boolean;
}

/**
 * `coffer operator diagnose`: checks a configuration without starting a server.
 *
 * @returns 0, 2 for warnings, 1 for failures
 */
export async function runDiagnose(paths: readonly string[], wish: DiagnoseWish = {}): Promise<number> {
  const isSkipped = ({ name }: Finding): boolean =>
    (wish.skipped ?? []).some((skipped) => SKIPPABLE[skipped]?.test(name));
  const findings = (await diagnose({ configPaths: paths })).filter((finding) => !isSkipped(finding));
  return report(findings, wish);
}

/** `coffer operator diagnose -hsm`. @param managedKey its parameters; none tests the seals @returns as `runDiagnose` */
export async function runHsmDiagnose(
  paths: readonly string[],
  managedKey: Readonly<Record<string, string>>,
  wish: Pick<DiagnoseWish, 'inJson'> = {},
): Promise<number> {
  const { hsmFindings } = await import('./hsm-findings.ts');
  return report(await hsmFindings(paths, managedKey), wish);
}

function report(findings: readonly TracedFinding[], wish: DiagnoseWish): number {
  const status = failed(findings) ? 'fail' : findings.some((one) => one.status === 'warn') ? 'warn' : 'ok';
  if (wish.inJson) process.stdout.write(`${JSON.stringify(inJson(status, findings), null, 2)}\n`);
  else print(findings);
  return { ok: 0, fail: 1, warn: 2 }[status];
}

function inJson(status: Finding['status'], findings: readonly TracedFinding[]): object {
  const time = new Date(systemClock.nowMs()).toISOString();
  const children = findings.map(({ name, status: own, message, advice = '', calls, output }) => ({
    time,
    name,
    status: own,
    message,
    Advice: advice,
    calls,
    output,
  }));
  return { time, name: 'Vault Diagnose', status, Advice: '', children };
}

/** `coffer server -test`: the same checks, and only what is not well. @returns 0, or 1 where the server would not do */
export async function runTest(flags: LoadFlags): Promise<number> {
  const findings = await diagnose(flags);
  print(findings.filter(({ status }) => status !== 'ok'));
  if (failed(findings)) return 1;
  process.stdout.write('Configuration is valid.\n');
  return 0;
}

const failed = (findings: readonly Finding[]): boolean => findings.some(({ status }) => status === 'fail');

function print(findings: readonly TracedFinding[]): void {
  const lines = findings.flatMap(({ status, name, message, advice, calls = [], output }) => [
    `${MARKS[status]} ${name}: ${message}\n`,
    ...(advice === undefined ? [] : [`            ${advice}\n`]),
    ...(status === 'fail' ? calls : []).map((call) => `            ${call.name}: ${call.result ?? 'did not return'}\n`),
    ...(output ? output.trimEnd().split('\n') : []).map((line) => `            library: ${line}\n`),
  ]);
  process.stdout.write(lines.join(''));
}

function logFileFindings(path: string | undefined): readonly Finding[] {
  if (path === undefined) return [];
  const name = 'Check Log File';
  try {
    checkLogFile(logFileSettings(path, {}));
    return [{ name, status: 'ok', message: `${path} is writable` }];
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    const advice = 'Correct log_file, or create its directory for the server’s user.';
    return [{ name, status: 'fail', message: `${path} cannot be written: ${code}`, advice }];
  }
}

/** All checks there are, for both commands. Nothing is made, and no other machine is asked. */
async function diagnose(flags: LoadFlags): Promise<readonly Finding[]> {
  let config: ServerConfig;
  try {
    config = loadServerConfig(flags.configPaths);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return [
      { name: 'Parse Configuration', status: 'fail', message: error.message, advice: 'Correct it, and try again.' },
    ];
  }
  const findings = [
    ...(await diagnoseConfig(config)),
    ...storageFindings(config, process.env),
    ...sealFindings(config, process.env),
    ...(await folderFindings(config, process.env)),
    ...logFileFindings(flags.logFile ?? config.logFile),
    ...mistakesIn('Check Compatibility', () => checkCompatibility(config, process.env)),
    ...mistakesIn('Check Initialize Blocks', () => checkSeeds(config.seeds, process.env)),
  ];
  // What a start reads first, the environment included. Where something failed, it would say the same again.
  return failed(findings) ? findings : [...findings, ...mistakesIn('Load Settings', () => void loadSettings(flags))];
}
