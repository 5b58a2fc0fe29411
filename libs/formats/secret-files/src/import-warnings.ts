import { variableProblem, variableText } from './env-writers.ts';
import type { Format } from './import-file.ts';
import { isProtectedVariable } from './protected-variables.ts';
import { displayJson, isObject, versionedSecretIn } from './values.ts';
import type { Values } from './values.ts';

const DOTENV_SYNTAX: readonly (readonly [RegExp, string])[] = [
  [
    /\$\{/,
    '${…} is stored as written. The command "coffer run -resolve-references" expands ${KEY} when it starts a program',
  ],
  [
    /(?<![\\$])\$[A-Za-z_]/,
    '$NAME is stored as written. If it is a variable, write ${NAME}, which the command "coffer run -resolve-references" expands',
  ],
  [/\\\$/, '\\$ is stored with its backslash, which Next.js and dotenv-expand remove'],
  [/\$\$(?!\{)/, '$$ is stored as written, though Compose may read it as one $'],
];

/** Those of dotenvx, SOPS, Jasypt, Spring, Ansible, 1Password, vals, Bank-Vaults, Azure and CloudFormation. */
const WRAPPED_VALUE =
  /^(encrypted:|ENC[[(]|\{cipher\}|\$ANSIBLE_VAULT;|op:\/\/|ref\+\w+:\/\/|vault:\S+#|@Microsoft\.KeyVault\(|\{\{resolve:)/;

const PROTECTED_WARNING =
  'it controls how programs run, so the CLI passes it on only when told to, as in "coffer run -allow-env=KEY"';

function wrapperWarning(values: Values): string | undefined {
  const { data, apiVersion, kind } = values;
  const warning = (what: string, part: string): string =>
    `The file looks like ${what}. Its outer fields become the keys: to get the secret's keys, import only ${part}.`;
  if ('request_id' in values && isObject(data))
    return warning('the output of "kv get" or "read"', versionedSecretIn(data) ? '"data.data"' : '"data"');
  if (versionedSecretIn(values)) return warning('a KV secret with its metadata', '"data"');
  if (typeof apiVersion === 'string' && typeof kind === 'string')
    return warning('a Kubernetes manifest', '"stringData" or "data", and decode a Secret\'s "data" from base64');
  if ('ARN' in values && 'SecretString' in values) return warning('a response of AWS', '"SecretString"');
  return undefined;
}

function valueWarnings(key: string, value: unknown, format: Format): readonly string[] {
  const text = variableText(value);
  return [
    variableProblem(key, text),
    isProtectedVariable(key, text) && PROTECTED_WARNING,
    value === null && 'it has no value, so a program gets the word null. For an empty value, write ""',
    WRAPPED_VALUE.test(text) && "it looks like another tool's ciphertext or reference, and is stored as written",
    ...DOTENV_SYNTAX.map(([pattern, warning]) => format === '.env' && pattern.test(text) && warning),
  ].flatMap((warning) => (warning ? [warning] : []));
}

/** Where a program would not get what the file meant to its former loader. No message quotes a value, or repeats. */
export function importWarnings(values: Values, format: Format): readonly string[] {
  const wrapper = wrapperWarning(values);
  const keysByWarning = new Map<string, string[]>();
  for (const [key, value] of Object.entries(values))
    for (const warning of valueWarnings(key, value, format))
      keysByWarning.set(warning, [...(keysByWarning.get(warning) ?? []), displayJson(key)]);
  const others = [...keysByWarning].map(([warning, keys]) => `${keys.join(', ')}: ${warning}.`);
  return wrapper === undefined ? others : [wrapper, ...others];
}
