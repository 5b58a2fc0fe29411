import { createReadStream, writeFileSync } from 'node:fs';
import { ApiClient } from '@coffer/api-client';
import type { AuditEvaluation, Comparison } from '@coffer/import';
import type { ChangeReport } from '@coffer/server/upgrade-check';
import { askHidden } from '../../ask-hidden.ts';
import type { Command, CommandContext } from '../../command.ts';
import { CommandError, failure } from '../../command-error.ts';
import { UsageError } from '../../flags.ts';
import { changesInSource, changesReport } from './changed-objects.ts';
import { patientClient, progressPrinter } from './import-progress.ts';
import { verificationText } from './import-verify-text.ts';
import type { ConfigCheck } from './import-verify-text.ts';
import { versionAdvice } from './version-advice.ts';

const CODES = { passed: 0, different: 3, incomplete: 4 } as const;

const isFileError = (error: unknown): error is Error => error instanceof Error && 'syscall' in error;

/** What the checks of a running source have found. */
interface SourceChecks {
  readonly comparison: Comparison;
  readonly changes: ChangeReport;
}

async function compare(context: CommandContext, address: string): Promise<SourceChecks> {
  const { client, env, flags } = context;
  const { SourceError, compareServers } = await import('@coffer/import');
  const token = env.VAULT_SOURCE_TOKEN ?? (await askHidden(context, `Token for ${address} (will be hidden): `));
  const caCertFile = flags.text('source-ca-cert');
  const tls = caCertFile === undefined ? {} : { caCertFile, caCertPem: undefined, tlsServerName: undefined };
  const source = await patientClient(context, new ApiClient({ ...client.settings, ...tls, address, token }));
  const show = progressPrinter(context);
  try {
    const comparison = await compareServers(source, await patientClient(context, client), {
      ignore: flags.texts('ignore'),
      progress: (part, count) => show(`Compared ${String(count)} objects, now in ${part}`),
    });
    const changes = await changesInSource(source, flags.texts('ignore'));
    const advice = await versionAdvice(source, client);
    if (advice) context.print.error(`WARNING! ${advice}`);
    return { comparison, changes };
  } catch (error) {
    if (error instanceof SourceError) throw new CommandError(`Error reading the source: ${error.message}`);
    throw failure('Error comparing the servers', error);
  }
}

async function evaluate(context: CommandContext, file: string): Promise<AuditEvaluation & { file: string }> {
  const { evaluateAuditLog } = await import('@coffer/import');
  const client = await patientClient(context, context.client);
  const show = progressPrinter(context);
  const progress = (count: number): void => show(`Evaluated ${String(count)} requests of ${file}`);
  try {
    return {
      file,
      ...(await evaluateAuditLog(file === '-' ? process.stdin : createReadStream(file), client, progress)),
    };
  } catch (error) {
    if (isFileError(error)) throw new CommandError(`Error reading the audit log ${file}: ${error.message}`);
    throw failure('Error evaluating the audit log', error);
  }
}

async function convert({ flags }: CommandContext): Promise<ConfigCheck> {
  const { ConfigError, convertConfig } = await import('@coffer/server/convert-config');
  const output = flags.text('config-out');
  try {
    const { findings, text, redactedText } = convertConfig(flags.texts('config'));
    if (output !== undefined) writeFileSync(output, text, { mode: 0o600, flag: 'wx' });
    return { findings, hcl: redactedText, redacted: redactedText !== text };
  } catch (error) {
    if (error instanceof ConfigError) throw new CommandError(`Error reading the configuration: ${error.message}`);
    if (isFileError(error)) throw new CommandError(`Error writing the configuration: ${error.message}`);
    throw error;
  }
}

function checkUsage({ args: [address], flags }: CommandContext): void {
  if (address === undefined && !flags.has('audit-log') && !flags.has('config'))
    throw new UsageError('nothing to verify: give the address of the source, -audit-log or -config');
  if (address !== undefined && !/^https?:\/\//.test(address))
    throw new UsageError('expected the address of a running server, such as "https://vault.example.com:8200"');
  if (flags.has('config-out') && !flags.has('config')) throw new UsageError('-config-out requires -config');
  const stray = ['ignore', 'source-ca-cert'].find((name) => flags.has(name));
  if (stray && address === undefined) throw new UsageError(`-${stray} requires the address of the source`);
  if (flags.texts('ignore').includes('')) throw new UsageError('-ignore: expected the beginning of a path');
}

async function run(context: CommandContext): Promise<number> {
  checkUsage(context);
  const { args, flags, print } = context;
  const config = flags.has('config') ? await convert(context) : null;
  const logs = [];
  for (const file of flags.texts('audit-log')) logs.push(await evaluate(context, file));
  const source = args[0] === undefined ? undefined : await compare(context, args[0]);
  const { comparison = null, changes = null } = source ?? {};
  const { auditReport, comparisonReport, worstResult } = await import('@coffer/import');
  const checks = [
    ...(comparison ? [{ title: `Comparison with ${String(args[0])}`, ...comparisonReport(comparison) }] : []),
    ...logs.map((log) => ({ title: `Audit log ${log.file}`, ...auditReport(log) })),
  ];
  const results = checks.map((check) => check.result);
  if (changes) results.push(changesReport(changes).result);
  if (config?.findings.some(({ kind }) => kind === 'unsupported')) results.push('different');
  const result = worstResult(results);
  if (!print.value({ result, comparison, changes, audit_logs: logs, config }))
    print.text(verificationText(result, checks, changes, config));
  return CODES[result];
}

export const importVerifyCommand: Command = {
  name: 'operator import verify',
  synopsis: 'Verifies a migration from Vault or OpenBao',
  usage: '[options] [SOURCE_ADDRESS]',
  help: [
    'Runs up to three checks, which change neither server and print no secret.',
    'Compare a running server with Coffer, object by object, and list the objects that Coffer treats differently. This prompts for a token of the source, unless VAULT_SOURCE_TOKEN is set:',
    '    $ vault operator import verify https://vault.example.com:8200',
    "Evaluate the requests of Vault's audit log against Coffer's policies, mounts and checks of parameters:",
    '    $ vault operator import verify -audit-log=audit.log',
    "Check Vault's server configuration, and print the one for Coffer:",
    '    $ vault operator import verify -config=vault.hcl',
    'The exit code is 0 without differences, 2 on an error, 3 with differences, a request that Coffer would reject or a change that needs action, and 4 if something could not be checked.',
  ].join('\n\n'),
  http: true,
  output: 'format',
  flags: [
    {
      name: 'audit-log',
      kind: 'texts',
      value: 'string',
      help: 'Audit log of Vault in JSON, also as log collectors wrap it, plain or gzip; "-" is standard input. Can be repeated.',
    },
    {
      name: 'config',
      kind: 'texts',
      value: 'string',
      help: 'Configuration file or directory of Vault, in HCL or JSON. Can be repeated.',
    },
    {
      name: 'config-out',
      kind: 'text',
      value: 'string',
      help: 'New file for the converted configuration, including its secrets.',
    },
    {
      name: 'ignore',
      kind: 'texts',
      value: 'string',
      help: 'Do not compare objects whose path begins with this. Can be repeated.',
    },
    {
      name: 'source-ca-cert',
      kind: 'text',
      value: 'string',
      help: "File with the CA certificate of the source. Default: Coffer's TLS settings.",
    },
  ],
  arguments: { min: 0, max: 1 },
  run,
};
