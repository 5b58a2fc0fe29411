import type { Command } from '../command.ts';
import { commandWords } from '../command-words.ts';
import { COMMANDS, GROUPS } from '../commands/index.ts';
import { UsageError, parseFlags } from '../flags.ts';
import { flagsOf } from '../help.ts';
import type { Environment } from '../http-flags.ts';
import { serverNames } from './server-names.ts';
import type { PartialName } from './server-names.ts';
import { shellReplies, shellWords } from './shell-words.ts';

const EVERYTHING = [...COMMANDS, ...GROUPS];

/**
 * Words that may come next, by the protocol of Vault's completion (`COMP_LINE`, `COMP_POINT`): subcommands, flags, and
 * the names that a command or flag declares with `completes`.
 *
 * @param argv bash passes the program, the text to replace and the word before; zsh and fish pass nothing
 */
export async function complete(env: Environment, argv: readonly string[] = []): Promise<readonly string[]> {
  const line = [...(env.COMP_LINE ?? '')].slice(0, Number(env.COMP_POINT ?? Infinity)).join('');
  const [, ...words] = shellWords(line);
  const word = words.pop() ?? { typed: '', text: '', hasOpenQuote: false };
  const found = await candidates(
    words.map(({ text }) => text),
    word.text,
    env,
  );
  const matching = [...new Set(found)].filter((candidate) => candidate.startsWith(word.text)).sort();
  if (argv.length === 3) return shellReplies('bash', word, matching, argv[1]);
  return shellReplies(env.COMP_POINT === undefined ? 'fish' : 'zsh', word, matching);
}

async function candidates(before: readonly string[], last: string, env: Environment): Promise<readonly string[]> {
  const plain = before.filter((word) => !word.startsWith('-'));
  const subcommands = EVERYTHING.map(({ name }) => name.split(' '))
    .filter((name) => plain.every((word, at) => name[at] === word))
    .flatMap((name) => name[plain.length] ?? []);
  const { name, args } = commandWords(before, EVERYTHING);
  const command = COMMANDS.find((each) => each.name === name);
  if (!command) return subcommands;
  if (/^-[^=]*$/.test(last)) return flagsOf(command).flatMap((flag) => (flag.hidden ? [] : `-${flag.name}`));
  const partial = partialName(command, args, last);
  if (!partial) return subcommands;
  const flag = last.slice(0, last.length - partial.text.length);
  return [...subcommands, ...(await serverNames(command, partial, env)).map((found) => flag + found)];
}

/** What the last word names, if anything. @param before the words between the command's name and the last one */
export function partialName(command: Command, before: readonly string[], last: string): PartialName | undefined {
  const specs = flagsOf(command);
  try {
    const { flags, args } = parseFlags([...before, last], specs);
    if (args.length > command.arguments.max) return undefined;
    if (args.length > 0) {
      const { completes } = command;
      const kind = typeof completes === 'string' ? completes : completes?.[args.length - 1];
      return kind && { kind, text: last, flags };
    }
    const [, name = '', text = ''] =
      /^--?([^=]+)=(.*)$/s.exec(last.startsWith('-') ? last : `${before.at(-1) ?? ''}=${last}`) ?? [];
    const kind = specs.find((spec) => spec.name === name || spec.aliases?.includes(name))?.completes;
    return kind && { kind, text, flags };
  } catch (error) {
    // A mistyped -address must not send the request to the default server.
    if (error instanceof UsageError) return undefined;
    throw error;
  }
}
