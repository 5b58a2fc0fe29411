import { displayJson, isProtectedVariable } from '@coffer/secret-files';
import { CommandError } from '../command-error.ts';

export interface VariableToSet {
  readonly name: string;
  readonly value: string;
  /** What sets it. */
  readonly origin: string;
}

export interface VariableRules {
  /** The names of `-allow-env`, and those of the project file's `allow_env` that the user has approved. */
  readonly allowed: readonly string[];
  /** The other names of `allow_env`. */
  readonly unapproved?: readonly string[];
  /** The project file's `expected_variables`. A cloned file is not trusted, so the list only ever refuses more. */
  readonly expected?: readonly string[] | undefined;
}

const REMEDY = 'If you trust everyone who can change it, name the variable in -allow-env';

function refusalOf({ name, value }: VariableToSet, rules: VariableRules): string | undefined {
  if (rules.allowed.includes(name)) return undefined;
  if (isProtectedVariable(name, value)) {
    const inProject = rules.unapproved?.includes(name)
      ? 'run "coffer login" to approve "allow_env" of the project file'
      : 'in "allow_env" of the project file';
    return `which controls how programs run. ${REMEDY}, or ${inProject}.`;
  }
  if (rules.expected?.includes(name) === false)
    return `which is not in "expected_variables" of the project file. ${REMEDY}.`;
  return undefined;
}

/** @throws CommandError that names every variable that is refused */
export function checkVariables(variables: readonly VariableToSet[], rules: VariableRules): void {
  const errors = variables.flatMap((variable) => {
    const refusal = refusalOf(variable, rules);
    return refusal === undefined ? [] : [`${variable.origin} sets ${displayJson(variable.name)}, ${refusal}`];
  });
  if (errors.length > 0) throw new CommandError(errors.join('\n'), 1);
}
