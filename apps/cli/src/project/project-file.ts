import { describeInvalidJson, jsonLosses, readFailureOf, readTextFile } from '@coffer/kernel';
import { statSync } from 'node:fs';
import { SetupError } from '../http-flags.ts';

/** The contents of a project file. It comes with a cloned repository, so nothing in it is trusted. */
export interface Project {
  readonly file: string;
  /** As `canonicalAddress` returns it. */
  readonly address: string;
  readonly namespace: string | undefined;
  readonly login: ProjectLogin | undefined;
  readonly defaultEnvironment: string | undefined;
  readonly environments: ReadonlyMap<string, ProjectEnvironment>;
  readonly resolvesReferences: boolean;
  readonly expectedVariables?: readonly string[] | undefined;
  /** The protected variables of `allow_env`. Each counts only once the user has approved it. */
  readonly allowedVariables: readonly string[];
  /** These three change values. While one is undefined, commands warn where it would matter. */
  readonly referenceScope?: 'secret' | 'environment' | undefined;
  readonly exportResolvesReferences?: boolean | undefined;
  readonly isRecursive?: boolean | undefined;
}

/** Other login parameters are left out, because some name local files to send. */
export interface ProjectLogin {
  readonly method: string;
  readonly path: string | undefined;
  readonly role: string | undefined;
}

export interface ProjectEnvironment {
  readonly paths: readonly string[];
  /** Names, with values that may hold references. */
  readonly variables: readonly (readonly [string, string])[];
}

const FIELDS = ['address', 'namespace', 'login', 'default_environment', 'environments', 'resolve_references'];
const SETTINGS = ['reference_scope', 'export_resolves_references', 'recursive', 'expected_variables', 'allow_env'];

/** One form for all spellings of an address. */
export const canonicalAddress = (address: string): string => (URL.parse(address)?.href ?? address).replace(/\/+$/, '');

/** @throws SetupError */
export function readProject(file: string): Project {
  let text: string;
  try {
    // A repository can hold a link to a device.
    text = statSync(file).isFile() ? readTextFile(file) : '';
  } catch (error) {
    throw new SetupError(`Error reading the project file ${file}: ${readFailureOf(error)}`);
  }
  return parseProject(text, file);
}

/** @throws SetupError that names the field */
export function parseProject(text: string, file: string): Project {
  try {
    const fields = objectAt('', parseJson(text), [...FIELDS, ...SETTINGS]);
    const { environments: listed = {}, resolve_references: resolvesReferences = false } = fields;
    const environments = new Map(
      Object.entries(objectAt('environments', listed)).map(([name, value]) => [name, environmentOf(name, value)]),
    );
    const defaultEnvironment = optionalNameAt('default_environment', fields.default_environment);
    if (defaultEnvironment !== undefined && !environments.has(defaultEnvironment))
      throw invalid('default_environment', 'one of the names in "environments"');
    if (typeof resolvesReferences !== 'boolean') throw invalid('resolve_references', 'true or false');
    return {
      file,
      address: addressOf(fields.address),
      namespace: optionalNameAt('namespace', fields.namespace),
      login: fields.login === undefined ? undefined : loginOf(fields.login),
      defaultEnvironment,
      environments,
      resolvesReferences,
      expectedVariables: optionalNamesAt('expected_variables', fields.expected_variables),
      allowedVariables: optionalNamesAt('allow_env', fields.allow_env) ?? [],
      referenceScope: choiceAt(fields, 'reference_scope', ['secret', 'environment'] as const),
      exportResolvesReferences: choiceAt(fields, 'export_resolves_references', [true, false]),
      isRecursive: choiceAt(fields, 'recursive', [true, false]),
    };
  } catch (error) {
    throw error instanceof SetupError ? new SetupError(`Error in the project file ${file}: ${error.message}`) : error;
  }
}

function parseJson(json: string): unknown {
  let value: unknown;
  try {
    value = JSON.parse(json);
  } catch {
    throw new SetupError(describeInvalidJson(json));
  }
  const duplicate = jsonLosses(json).find(({ kind }) => kind === 'duplicate');
  if (duplicate) throw new SetupError(`${JSON.stringify(duplicate.field)} is given twice`);
  return value;
}

function addressOf(value: unknown): string {
  const url = typeof value === 'string' ? URL.parse(value) : null;
  if (!url || !['http:', 'https:'].includes(url.protocol) || url.href !== url.origin + url.pathname)
    throw invalid('address', 'an http or https URL without a user name, query or fragment');
  return canonicalAddress(url.href);
}

function loginOf(value: unknown): ProjectLogin {
  const { method, path, role } = objectAt('login', value, ['method', 'path', 'role']);
  return {
    method: nameAt('login.method', method),
    path: optionalNameAt('login.path', path),
    role: optionalNameAt('login.role', role),
  };
}

function environmentOf(name: string, value: unknown): ProjectEnvironment {
  const field = `environments.${name}`;
  const { paths = [], variables = {} } = objectAt(nameAt(field, field), value, ['paths', 'variables']);
  if (!Array.isArray(paths)) throw invalid(`${field}.paths`, 'a list of paths');
  return {
    paths: paths.map((path, index) => nameAt(`${field}.paths.${String(index)}`, path)),
    variables: Object.entries(objectAt(`${field}.variables`, variables)).map(([variable, text]) => {
      if (typeof text !== 'string') throw invalid(`${field}.variables.${variable}`, 'a string');
      return [variable, text];
    }),
  };
}

function objectAt(field: string, value: unknown, known?: readonly string[]): Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) throw invalid(field, 'an object');
  const unknown = Object.keys(value).find((key) => known?.includes(key) === false);
  if (unknown === undefined) return value as Readonly<Record<string, unknown>>;
  const name = JSON.stringify(field ? `${field}.${unknown}` : unknown);
  throw new SetupError(`unknown field ${name}: expected ${String(known?.join(', '))}`);
}

function choiceAt<T>(fields: Readonly<Record<string, unknown>>, field: string, choices: readonly T[]): T | undefined {
  const choice = choices.find((each) => each === fields[field]);
  if (choice !== fields[field]) throw invalid(field, choices.map((each) => JSON.stringify(each)).join(' or '));
  return choice;
}

function nameAt(field: string, value: unknown): string {
  if (typeof value !== 'string' || !/^\P{C}{1,1024}$/u.test(value) || value.split('/').includes('..'))
    throw invalid(field, 'a string of 1 to 1,024 characters, without control characters or ".."');
  return value;
}

const optionalNameAt = (field: string, value: unknown): string | undefined =>
  value === undefined || value === '' ? undefined : nameAt(field, value);

function optionalNamesAt(field: string, value: unknown): readonly string[] | undefined {
  if (value === undefined) return undefined;
  if (!Array.isArray(value)) throw invalid(field, 'a list of names');
  return value.map((name, index) => nameAt(`${field}.${String(index)}`, name));
}

const invalid = (field: string, expected: string): SetupError =>
  new SetupError(`${field ? JSON.stringify(field) : 'it'} must be ${expected}`);
