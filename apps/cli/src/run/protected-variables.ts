import { displayJson, protectionOf } from '@coffer/secret-files';
import { CommandError } from '../command-error.ts';

export interface VariableToSet {
  readonly name: string;
  readonly value: string;
  /** What sets it. */
  readonly origin: string;
}

export interface VariableRules {
  /** The names of `-allow-env`. */
  readonly allowed: readonly string[];
  /** The project file's `expected_variables`. A cloned file is not trusted, so the list only ever refuses more. */
  readonly expected?: readonly string[] | undefined;
}

/** @returns warnings @throws CommandError that names every variable that is refused */
export function checkVariables(variables: readonly VariableToSet[], { allowed, expected }: VariableRules): string[] {
  const groups = Object.groupBy(variables, ({ name, value }) => {
    if (allowed.includes(name)) return 'ordinary';
    const protection = protectionOf(name, value) ?? 'ordinary';
    return protection !== 'refuse' && expected?.includes(name) === false ? 'unexpected' : protection;
  });
  const errors = [
    ...describe(groups.refuse, 'which controls how programs run'),
    ...describe(groups.unexpected, 'which is not in "expected_variables" of the project file'),
  ];
  if (errors.length > 0) throw new CommandError(errors.join('\n'), 1);
  return describe(groups.warn, 'which may change what a build tool or runtime runs');
}

const describe = (variables: readonly VariableToSet[] | undefined, reason: string): string[] =>
  (variables ?? []).map(
    ({ name, origin }) =>
      `${origin} sets ${displayJson(name)}, ${reason}. ` +
      'If you trust everyone who can change it, name the variable in -allow-env.',
  );
