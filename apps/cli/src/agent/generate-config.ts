import { writeFileSync } from 'node:fs';
import { hclText } from '@coffer/config';
import { readFailureOf, withoutSlashes } from '@coffer/kernel';
import type { CommandContext } from '../command.ts';
import { CommandError, unlessNotFound, withErrorPrefix } from '../command-error.ts';
import { cleanPath, orMissing } from '../commands/generic.ts';
import { kvApiPath, locateKv } from '../commands/kv/kv-mount.ts';
import { tokenFile } from '../token-helper.ts';

/** Exit code where the file cannot be written, as in Vault. */
const NOT_WRITTEN = 3;

interface EnvTemplate {
  readonly name: string;
  readonly contents: string;
  /** The field and its secret, for errors. */
  readonly origin: string;
}

/** `agent generate-config`: writes a configuration that runs a program with secrets in its environment. */
export async function generateConfig(context: CommandContext): Promise<number> {
  const { flags, args, print } = context;
  const templates: EnvTemplate[] = [];
  for (const path of flags.commaTexts('path')) templates.push(...(await templatesFor(context, cleanPath(path))));
  const text = configText(context, distinct(templates));
  const file = args[0] ?? 'agent.hcl';
  try {
    writeFileSync(file, text);
  } catch (error) {
    throw new CommandError(`Could not create configuration file "${file}": ${readFailureOf(error)}`, NOT_WRITTEN);
  }
  print.line(`Successfully generated "${file}" configuration file!`);
  print.error(
    "Warning: the generated file uses the 'token_file' auth method, which is meant for testing. Use another auth method in production.",
  );
  return 0;
}

/** Each variable once. @throws CommandError where two fields would set the same one, or one has no name */
function distinct(templates: readonly EnvTemplate[]): readonly EnvTemplate[] {
  const byName = new Map<string, EnvTemplate>();
  for (const template of templates) {
    const { name, origin } = template;
    if (name === '')
      throw new CommandError(`Error: ${origin} contains no letter or digit to derive a variable name from`);
    const other = byName.get(name)?.origin ?? origin;
    if (other !== origin)
      throw new CommandError(
        `Error: ${other} and ${origin} would both set the variable ${name}: rename one, or leave it out`,
      );
    byName.set(name, template);
  }
  return [...byName.values()];
}

/** One for each field of a secret, or of all secrets below a folder that ends with an asterisk. */
async function templatesFor(context: CommandContext, path: string): Promise<readonly EnvTemplate[]> {
  const isFolder = path.endsWith('/*');
  const plain = isFolder ? path.slice(0, -2) : path;
  if (plain.includes('*'))
    throw new CommandError(`Error: the path "${path}" cannot contain '*' except as its last element`);
  const place = locateKv(context, plain);
  const {
    mount,
    version,
    path: whole,
  } = await withErrorPrefix(`Error: could not determine the secrets engine of ${plain}`, place);
  // Also as the HTTP interface names it: secret/data/app.
  const key = version === 1 ? whole : mount + `${whole}/`.slice(mount.length).replace(/^(data|metadata)\//, '');
  const at = (part: string): string => withoutSlashes(kvApiPath({ mount, version, path: withoutSlashes(key) }, part));
  const keys = isFolder ? await keysBelow(context, `${at('metadata')}/`) : [''];
  const templates: EnvTemplate[] = [];
  for (const below of keys)
    templates.push(...(await templatesOf(context, below === '' ? at('data') : `${at('data')}/${below}`, version)));
  return templates;
}

/** @param folder ends with a slash */
async function keysBelow(context: CommandContext, folder: string): Promise<readonly string[]> {
  const answer = await withErrorPrefix(
    `Error: could not list ${folder}`,
    unlessNotFound(context.client.send({ method: 'GET', path: folder, query: { list: 'true' } })),
  );
  const found: string[] = [];
  for (const name of (answer?.data?.keys ?? []) as readonly string[])
    found.push(...(name.endsWith('/') ? (await keysBelow(context, folder + name)).map((key) => name + key) : [name]));
  return found;
}

async function templatesOf({ client }: CommandContext, path: string, version: 1 | 2): Promise<readonly EnvTemplate[]> {
  // The function `secret` takes what follows a question mark for a query, and Vault's trims its path.
  const escaped = /\?|\s$/.test(path) ? path.replace(/[%?#]|\s$/g, encodeURIComponent) : path;
  const answer = await withErrorPrefix(
    `Error: could not read secret at "${path}"`,
    orMissing(client.send({ method: 'GET', path })),
  );
  const data = version === 2 ? answer?.data?.data : answer?.data;
  if (typeof data !== 'object' || data === null)
    throw new CommandError(`Error: could not read secret at "${path}": secret not found`);
  const place = version === 2 ? '.Data.data' : '.Data';
  return Object.keys(data)
    .sort()
    .map((field) => ({
      name: [...words(path.slice(path.lastIndexOf('/') + 1)), ...words(field)].join('_').toUpperCase(),
      contents: `{{ with secret ${JSON.stringify(escaped)} }}{{ ${valueIn(place, field)} }}{{ end }}`,
      origin: `the field ${JSON.stringify(field)} of ${JSON.stringify(path)}`,
    }));
}

const words = (text: string): readonly string[] => text.split(/[^\p{L}\p{N}]+/u).filter((word) => word !== '');

/** Templates have a short form for fields that are one word. */
const valueIn = (place: string, field: string): string =>
  /^[A-Za-z_]\w*$/.test(field) ? `${place}.${field}` : `index ${place} ${JSON.stringify(field)}`;

const templateText = ({ name, contents }: EnvTemplate): string =>
  `env_template ${hclText(name)} {\n  contents             = ${hclText(contents)}\n  error_on_missing_key = true\n}`;

function configText({ flags, client }: CommandContext, templates: readonly EnvTemplate[]): string {
  const command = (flags.text('exec') || 'env').split(' ');
  const blocks = [
    `auto_auth {\n\n  method {\n    type = "token_file"\n\n    config {\n      token_file_path = ${hclText(tokenFile())}\n    }\n  }\n}`,
    'template_config {\n  static_secret_render_interval = "5m"\n  exit_on_retry_failure         = true\n}',
    `vault {\n  address = ${hclText(client.settings.address)}\n}`,
    ...(templates.length === 0 ? [] : [templates.map(templateText).join('\n')]),
    `exec {\n  command                   = [${command.map(hclText).join(', ')}]\n  restart_on_secret_changes = "always"\n  restart_stop_signal       = "SIGTERM"\n}`,
  ];
  return `${blocks.join('\n\n')}\n`;
}
