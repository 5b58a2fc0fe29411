import { homedir } from 'node:os';
import { basename } from 'node:path';
import { ApiClient, ApiError, ConnectionError } from '@coffer/api-client';
import type { ClientSettings } from '@coffer/api-client';
import { lossWarning } from '@coffer/kernel';
import { callerEnvironment } from './caller-environment.ts';
import { CommandError } from './command-error.ts';
import type { Command } from './command.ts';
import { commandWords, globalWords } from './command-words.ts';
import type { GlobalWords } from './command-words.ts';
import { COMMANDS, GROUPS } from './commands/index.ts';
import { howToAskWhy } from './commands/policy/policy-explain.ts';
import { connectionOf } from './connection.ts';
import type { Connection } from './connection.ts';
import { DryClient, DryRun } from './dry-run.ts';
import { UsageError, parseFlags, settingsFirst, trailingFlags } from './flags.ts';
import type { FlagValues } from './flags.ts';
import { approvalHeaders } from './held-requests.ts';
import { commandHelp, flagsOf, groupHelp, programHelp } from './help.ts';
import { addressSetting } from './hints/address-hint.ts';
import { RequestHints } from './hints/request-hints.ts';
import { SetupError, clientSettings, fromEnvironment } from './http-flags.ts';
import { argumentLosses } from './lossy-arguments.ts';
import { Printer } from './output/printer.ts';
import { lazyTokenHelper } from './token-helper.ts';
import { UnfinishedWork, confirmationHeaders } from './unfinished-work.ts';
import { unknownCommand } from './unknown-command.ts';
import type { Format } from './output/printer.ts';
import { processStreams } from './output/streams.ts';
import type { Streams } from './output/streams.ts';
import { standardInput } from './standard-input.ts';

const FORMATS: readonly string[] = ['table', 'json', 'yaml', 'yml', 'pretty', 'raw'];

const streams = processStreams();

const EVERYTHING = [...COMMANDS, ...GROUPS];

/** What the parts of this file share. */
interface Session {
  readonly program: string;
  readonly format: Format;
  readonly dry: GlobalWords['dry'];
  readonly streams: Streams;
}

/**
 * The whole program.
 *
 * @param argv what follows the program's name
 * @param called how it was called: under the name `vault` it speaks of itself so
 * @returns the exit code: 0; 1 for mistakes of the caller; 2 for what the server has not done; 127 for unknown commands
 */
export async function main(argv: readonly string[], called: string): Promise<number> {
  const program = basename(called) === 'vault' ? 'vault' : 'coffer';
  if (process.env.COMP_LINE !== undefined) {
    const { complete } = await import('./completion/complete.ts');
    streams.out((await complete(process.env, argv)).map((word) => `${word}\n`).join(''));
    return 0;
  }
  const losses = argumentLosses(argv);
  if (losses.length > 0) streams.err(`WARNING! ${lossWarning(losses)}\n`);
  const { format, dry } = globalWords(argv);
  const asked = format || fromEnvironment(process.env, 'FORMAT');
  const shape = isOwnFormat(argv, format) ? 'table' : formatOf(asked);
  if (shape === undefined) {
    streams.err(`Invalid output format: ${(asked || '').toLowerCase()}\n`);
    return 1;
  }
  const session = { program, format: shape, dry, streams };
  return dry === undefined ? dispatch(argv, session) : dispatchDry(argv, session);
}

/** Prints what would be sent in place of all else; what went wrong only where nothing would be sent. */
async function dispatchDry(argv: readonly string[], session: Session): Promise<number> {
  const kept: string[] = [];
  const [noun, lower] = session.dry === 'curl' ? ['cURL command', 'cURL string'] : ['policy', 'policy'];
  try {
    const code = await dispatch(argv, { ...session, streams: { ...streams, err: (text) => void kept.push(text) } });
    if (code === 0) {
      streams.err(`Could not generate ${noun}`);
      return 1;
    }
    streams.err(kept.join(''));
    if (code !== 127) streams.err(`Unable to generate ${lower} from command\n`);
    return code;
  } catch (error) {
    if (!(error instanceof DryRun)) throw error;
    streams.out(`${error.text}\n`);
    return 0;
  }
}

async function dispatch(argv: readonly string[], session: Session): Promise<number> {
  const { program } = session;
  const { out, err } = session.streams;
  if (argv.length === 1 && /^(-v|--?version)$/.test(argv[0] ?? '')) return dispatch(['version'], session);
  const { help, before, name, args } = commandWords(argv, EVERYTHING);
  if (name === '' && help) {
    out(`${programHelp(program, EVERYTHING)}\n`);
    return 0;
  }
  const install = argv.find((word) => /^--?autocomplete-(un)?install$/.test(word));
  if (install !== undefined) return changeCompletion(install, session);
  const command = COMMANDS.find((one) => one.name === name);
  const group = GROUPS.find((one) => one.name === name);
  if (!command && !group) {
    const names = EVERYTHING.map((one) => one.name).filter((known) => !known.includes(' '));
    // Behind the help, which is longer than many a screen.
    const said = name === '' ? '' : `\n${unknownCommand(program, '', name, names)}\n`;
    err(`${programHelp(program, EVERYTHING)}\n${said}`);
    return 127;
  }
  const text = command
    ? commandHelp(program, command, below(name))
    : group
      ? groupHelp(program, group, below(group.name))
      : '';
  if (help) {
    out(`${text}\n`);
    return 0;
  }
  if (before.length > 0) {
    err(
      `Invalid flags before the subcommand. If these flags are for\nthe subcommand, please put them after the subcommand.\n\n${text}\n`,
    );
    return 1;
  }
  if (command) return runCommand(command, args, session);
  const [word = ''] = args;
  const names = below(name).map((one) => one.name.slice(name.length + 1));
  err(`${text}\n${/^\w/.test(word) ? `\n${unknownCommand(program, name, word, names)}\n` : ''}`);
  return 1;
}

const below = (group: string): readonly (Command | (typeof GROUPS)[number])[] =>
  EVERYTHING.filter(
    ({ name }) => name.startsWith(`${group} `) && name.split(' ').length === group.split(' ').length + 1,
  );

async function changeCompletion(flag: string, session: Session): Promise<number> {
  const { installCompletion, uninstallCompletion } = await import('./completion-install.ts');
  const change = flag.endsWith('uninstall') ? uninstallCompletion : installCompletion;
  try {
    for (const path of change(homedir(), session.program)) session.streams.out(`Changed ${path}\n`);
    return 0;
  } catch (error) {
    return explain(error, session);
  }
}

async function runCommand(command: Command, argv: readonly string[], session: Session): Promise<number> {
  const hints = new RequestHints(streams.err);
  try {
    return await runParsed(command, argv, session, hints);
  } catch (error) {
    if (error instanceof SetupError) {
      session.streams.err(`${error.message}\n`);
      return command.setupFailureCode ?? 2;
    }
    return explain(error, session, hints.afterFailure(session.program));
  }
}

async function runParsed(
  command: Command,
  argv: readonly string[],
  session: Session,
  hints: RequestHints,
): Promise<number> {
  const passThrough = command.flags === 'own';
  const { flags, args } = passThrough ? { ...parseFlags([], []), args: argv } : parse(command, argv, session);
  const { format } = session;
  const yaml = format === 'yaml' ? (await import('@coffer/go-encodings/yaml')).toYaml : undefined;
  const print = new Printer(format, flags.text('field') || undefined, session.streams, yaml);
  if (!passThrough) checkArguments(command, args);
  const env = callerEnvironment();
  const connection: Connection = command.http
    ? await connectionOf(flags, env, command)
    : { settings: clientSettings(parseFlags([], []).flags, {}, undefined), helper: lazyTokenHelper(env) };
  const { helper, project, warning } = connection;
  if (warning !== undefined) print.error(`WARNING! ${warning}`);
  const { address, headers = [] } = connection.settings;
  const reason = flags.text('reason');
  const own = [...approvalHeaders(reason), ...(session.dry ? [] : confirmationHeaders(command.name, flags))];
  const settings: ClientSettings = {
    ...connection.settings,
    headers: session.dry && !reason ? headers : [...own, ...headers],
    onWarnings: (warnings) => print.warn(warnings),
    onRequest: hints.observer(address, addressSetting(flags, env) ?? (project && `"address" in ${project.file}`)),
  };
  const unfinished = new UnfinishedWork(command.name, session.program, print);
  const clientWith = (chosen: ClientSettings): ApiClient =>
    new ApiClient({ ...chosen, ...unfinished.observers(chosen) });
  const probe = clientWith(settings);
  const client = session.dry ? new DryClient(probe, session.dry, session.program) : probe;
  try {
    const code = await command.run({
      client,
      probe: command.http ? clientWith({ ...settings, wrapTtl: undefined }) : probe,
      helper,
      project,
      flags,
      args,
      print,
      program: session.program,
      env,
      readInput: standardInput(flags.bool('non-interactive')),
    });
    return unfinished.finish(code);
  } catch (error) {
    if (!print.isMuted) throw error;
    // It follows from the missing response, and the user is told why that is missing.
    return unfinished.finish(2);
  } finally {
    print.flushWarnings();
  }
}

/** @throws UsageError */
function parse(
  command: Command,
  argv: readonly string[],
  session: Session,
): { readonly flags: FlagValues; readonly args: readonly string[] } {
  const specs = flagsOf(command);
  const parsed = parseFlags(command.lateSettings ? settingsFirst(argv, specs) : argv, specs);
  const trailing = command.foreignWords ? [] : trailingFlags(parsed.args);
  if (specs.some(({ name }) => name === 'dry-run') && parsed.args.some((word) => /^--?dry-run(=|$)/.test(word)))
    throw new UsageError('-dry-run must come before the other arguments; nothing was changed');
  if (trailing.length > 0 && session.format === 'table')
    session.streams.err(
      `Command flags must be provided before positional arguments. The following arguments will not be parsed as flags: [${trailing.join(',')}]\n`,
    );
  // before anything is sent: a write must not be done and its answer then not be shown
  if (session.format === 'raw' && command.raw !== true)
    throw new UsageError('This command does not support the -format=raw option.');
  return parsed;
}

function isOwnFormat(argv: readonly string[], format: string | undefined): boolean {
  const { name } = commandWords(argv, EVERYTHING);
  return COMMANDS.some((one) => one.name === name && one.ownFormats?.includes(format?.toLowerCase() ?? ''));
}

function formatOf(text: string | undefined): Format | undefined {
  if (text === undefined) return 'table';
  const lower = text.toLowerCase();
  if (!FORMATS.includes(lower)) return undefined;
  return lower === 'yml' ? 'yaml' : (lower as Format);
}

function checkArguments({ name, arguments: { min, max, text } }: Command, args: readonly string[]): void {
  const expected =
    text ??
    (min === max
      ? String(min)
      : max === Number.POSITIVE_INFINITY
        ? `at least ${String(min)}`
        : `${String(min)}-${String(max)}`);
  if (args.length < min)
    throw new UsageError(`Not enough arguments (expected ${expected}, got ${String(args.length)})`);
  if (args.length <= max) return;
  const late = args.filter((arg) => /^-./.test(arg)).join(' ');
  const hint = late === '' ? '' : `. Flags go before the arguments: ${name} ${late} …`;
  throw new UsageError(`Too many arguments (expected ${expected}, got ${String(args.length)})${hint}`);
}

/** @returns the exit code */
function explain(error: unknown, session: Session, hint?: string): number {
  const { err } = session.streams;
  if (error instanceof UsageError) {
    err(`${error.message}\n`);
    return 1;
  }
  if (error instanceof ApiError || error instanceof ConnectionError || error instanceof CommandError) {
    // empty where all was said already
    if (error.message !== '') err(`${error.message}\n`);
    if (hint !== undefined) err(`\n${hint}\n`);
    else if (!(error instanceof ConnectionError) && error.denied)
      err(`\n${howToAskWhy(error.denied, session.program)}\n`);
    return error instanceof CommandError ? error.code : 2;
  }
  if (error instanceof Error && 'syscall' in error) {
    // A file or a terminal that cannot be used; what was asked of the server has errors of its own.
    err(`Error: ${error.message}\n`);
    return 1;
  }
  throw error;
}
