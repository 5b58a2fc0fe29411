import { TemplateError } from '../template-error.ts';

/** The entry of a table that a template names, in any case. @throws TemplateError that lists the choices */
export function choose<T>(what: string, choices: Readonly<Record<string, T>>, name: string): T {
  const choice = new Map(Object.entries(choices)).get(name.trim().toLowerCase());
  if (choice === undefined) throw new TemplateError(`${what}: expected one of ${Object.keys(choices).join(', ')}`);
  return choice;
}
