import type { Command, CommandContext } from '../command.ts';
import { UsageError } from '../flags.ts';
import type { FlagSpec } from '../flags.ts';

const FLAGS: readonly FlagSpec[] = [
  {
    name: 'config',
    kind: 'texts',
    value: 'string',
    help: 'Path of a configuration file, or of a directory of them. This can be given several times.',
  },
  {
    name: 'exit-after-auth',
    kind: 'bool',
    help: 'Exit once the token and all templates are written: with code 0, or 1 if a command of a template failed.',
  },
  {
    name: 'log-level',
    kind: 'text',
    value: 'string',
    help: 'Log level: "trace", "debug", "info", "warn" or "error".',
  },
  { name: 'log-format', kind: 'text', value: 'string', help: 'Log format: "standard" or "json".' },
  { name: 'log-file', kind: 'text', value: 'string', help: 'File to append the log to.' },
  { name: 'log-rotate-bytes', kind: 'uint', value: 'int', help: 'Size at which the log file is rotated.' },
  { name: 'log-rotate-duration', kind: 'duration', value: 'duration', help: 'Age at which the log file is rotated.' },
  {
    name: 'log-rotate-max-files',
    kind: 'int',
    value: 'int',
    help: 'Number of rotated log files to keep; 0 keeps all, -1 none.',
  },
];

/** Loaded when it is called: other commands need nothing of it. */
const runAs =
  (kind: 'agent' | 'proxy') =>
  async (context: CommandContext): Promise<number> => {
    const { runAgent } = await import('../agent/run-agent.ts');
    return runAgent(kind, context);
  };

const agent: Command = {
  name: 'agent',
  synopsis: 'Start a Coffer agent',
  usage: '[options]',
  help: 'Starts an agent next to an application. It logs in, renews the token, and\nrenders secrets into files or into the environment of a child process.\n\n    $ vault agent -config=agent.hcl',
  http: true,
  withoutProject: true,
  withoutStoredToken: true,
  flags: FLAGS,
  arguments: { min: 0, max: 0 },
  run: runAs('agent'),
};

const proxy: Command = {
  name: 'proxy',
  synopsis: 'Start a Coffer proxy',
  usage: '[options]',
  help: 'Starts a proxy next to an application. It logs in and forwards requests with its\ntoken.\n\n    $ vault proxy -config=proxy.hcl',
  http: true,
  withoutProject: true,
  withoutStoredToken: true,
  flags: FLAGS,
  arguments: { min: 0, max: 0 },
  run: runAs('proxy'),
};

const ENV_TEMPLATE = 'env-template';

const generateConfig: Command = {
  name: 'agent generate-config',
  synopsis: 'Generate an agent configuration file',
  usage: '[options] [path/to/config.hcl]',
  help: 'Writes a configuration that runs a program with secrets in its environment. The default path is agent.hcl.\n\n    $ vault agent generate-config -type=env-template -exec="./my-app arg1" \\\n        -path=secret/foo -path="secret/my-app/*"',
  http: true,
  withoutProject: true,
  flags: [
    {
      name: 'type',
      kind: 'text',
      value: 'string',
      help: `Configuration type; "${ENV_TEMPLATE}" is the only one.`,
    },
    {
      name: 'path',
      kind: 'texts',
      completes: 'kv-path',
      value: 'string',
      help: 'Path of a secret in a KV mount, or "prefix/*" for all secrets under a prefix. This can be given several times.',
    },
    {
      name: 'exec',
      kind: 'text',
      value: 'string',
      help: 'The command to run, with its arguments. The default is "env".',
    },
  ],
  arguments: { min: 0, max: 1, text: 'at most 1' },
  async run(context) {
    const type = context.flags.text('type') ?? '';
    if (type !== ENV_TEMPLATE)
      throw new UsageError(`-type is ${type === '' ? 'missing' : `"${type}"`}: expected -type=${ENV_TEMPLATE}`);
    return (await import('../agent/generate-config.ts')).generateConfig(context);
  },
};

export const agentCommands: readonly Command[] = [agent, generateConfig, proxy];
