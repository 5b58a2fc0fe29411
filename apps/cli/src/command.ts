import type { ApiClient } from '@coffer/api-client';
import type { NameKind } from './completion/name-kind.ts';
import type { FlagSpec, FlagValues } from './flags.ts';
import type { Printer } from './output/printer.ts';
import type { ActiveProject } from './project/project-connection.ts';
import type { ReadInput } from './standard-input.ts';
import type { TokenHelper } from './token-helper.ts';

/** What a command gets. */
export interface CommandContext {
  readonly client: ApiClient;
  /** For questions beside the command's own request (which mount is it?): never dry, never wrapped. */
  readonly probe: ApiClient;
  /** Where a login keeps its token; looked for only where it is needed. @throws SetupError */
  readonly helper: () => Promise<TokenHelper>;
  readonly project?: ActiveProject | undefined;
  readonly flags: FlagValues;
  readonly args: readonly string[];
  readonly print: Printer;
  /** The name under which the program was called. */
  readonly program: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Standard input, whole. */
  readonly readInput: ReadInput;
}

/** One command of the command line; help, parsing and completion come from this. */
export interface Command {
  /** Words after the program's name: `kv get`. */
  readonly name: string;
  readonly synopsis: string;
  /** What follows `Usage: vault kv get`: `[options] KEY`. */
  readonly usage: string;
  readonly help: string;
  /** 'own': the command reads its words itself, or pays them no heed. */
  readonly flags?: readonly FlagSpec[] | 'own';
  /** What help and completion tell of the flags that a command reads itself. */
  readonly describedFlags?: readonly FlagSpec[];
  /** Its flags may also come behind the first argument as settings: `max-versions=10`. */
  readonly lateSettings?: boolean;
  /** What follows the first argument is for another program: flags there came late for nobody. */
  readonly foreignWords?: boolean;
  /** Flags of every command that talks to the server: address, token, TLS. */
  readonly http?: boolean;
  /** `-format`, and `-field` where `field`. */
  readonly output?: 'format' | 'field';
  /** Takes `-format=raw`. */
  readonly raw?: boolean;
  /** Further values of `-format`, which the command reads itself. It then prints as for `table`. */
  readonly ownFormats?: readonly string[];
  /** Goes without the token of the last login: that may be what is wrong. */
  readonly withoutStoredToken?: boolean;
  /** Ignores the project file. */
  readonly withoutProject?: boolean;
  /** Asks the user to approve a project file's server. Other commands fail until then. */
  readonly asksForApproval?: boolean;
  /** The exit code where the client cannot be set up; 2 if left out. */
  readonly setupFailureCode?: number;
  /** How many arguments, and how to say so. */
  readonly arguments: { readonly min: number; readonly max: number; readonly text?: string };
  /** What shell completion offers: for every argument, or by position. */
  readonly completes?: NameKind | readonly (NameKind | undefined)[];
  run(context: CommandContext): Promise<number> | number;
}

/** A word that only has commands below it: `kv`. */
export interface CommandGroup {
  readonly name: string;
  readonly synopsis: string;
  readonly help: string;
}
