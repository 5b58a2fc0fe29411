/** docs/reference/cli.md, from the declarations that also parse the command line and print its help. */
import { COMMANDS } from '../../../apps/cli/src/commands/index.ts';
import { ENVIRONMENT } from '../../../apps/cli/src/environment.ts';
import { flagsOf, withProgram } from '../../../apps/cli/src/help.ts';
import { HTTP_FLAGS } from '../../../apps/cli/src/http-flags.ts';
import { GENERATED, code, inline, page, table } from './markdown.mjs';

const TYPES = { text: 'string', texts: 'string, repeatable', map: 'key=value, repeatable' };
const byName = (a, b) => (a.name < b.name ? -1 : 1);

const flagTable = (flags) =>
  table(
    ['Flag', 'Type', 'Description'],
    flags
      .filter(({ hidden }) => !hidden)
      .sort(byName)
      .map(({ name, aliases = [], kind, help }) => [
        [name, ...aliases].map((each) => code(`-${each}`)).join(', '),
        TYPES[kind] ?? kind,
        inline(help),
      ]),
  );

/** Indented lines of a help text are examples. */
const helpBlocks = (help) =>
  withProgram(help, 'coffer')
    .split(/((?:^ {2,}.*\n?)+)/m)
    .flatMap((part, index) =>
      index % 2 ? `\`\`\`text\n${part.replace(/^ {2,4}/gm, '').trimEnd()}\n\`\`\`` : part.split('\n\n').map(inline),
    );

const outputFlags = (output) => flagsOf({ output }).filter((flag) => !HTTP_FLAGS.includes(flag));

function section(command) {
  const shared = [
    command.http && '[connection flags](#connection-flags)',
    ...outputFlags(command.output).map(({ name }) => `[\`-${name}\`](#output-flags)`),
  ].filter(Boolean);
  return [
    `### ${command.name}`,
    code(`coffer ${command.name} ${command.usage}`.trim()),
    helpBlocks(command.help),
    flagTable(flagsOf({ ...command, output: undefined }).filter((flag) => !HTTP_FLAGS.includes(flag))),
    shared.length > 0 && `Shared flags: ${shared.join(', ')}.`,
  ];
}

export function cliPage() {
  const commands = [...COMMANDS].sort(byName);
  return page(
    '# Command line',
    `Flags come before arguments. \`coffer COMMAND -help\` prints the same descriptions. ${GENERATED}`,
    table(
      ['Command', 'Purpose'],
      commands.map(({ name, synopsis }) => [`[${name}](#${name.replaceAll(' ', '-')})`, inline(synopsis)]),
    ),
    '## Environment variables',
    'Each variable also has a `COFFER_` name, such as `COFFER_ADDR`. A flag overrides its variable. Variables that\n' +
      'override the configuration of a server are listed with [its settings](settings.md).',
    table(
      ['Variable', 'Description'],
      Object.entries(ENVIRONMENT).map(([name, help]) => [code(`VAULT_${name}`), help]),
    ),
    '`COFFER_PROJECT` names the [project file](../applications/project-file.md), or is `off` to use none.',
    '## Connection flags',
    flagTable(HTTP_FLAGS),
    '## Output flags',
    "Commands print the server's warnings once each: in the `warnings` field of a JSON or YAML response, or else on standard error.",
    'In those two formats, `-field` and lists of keys omit them.',
    flagTable(outputFlags('field')),
    '## Commands',
    commands.map(section),
  );
}
