import type { Command } from '../command.ts';
import type { FlagSpec } from '../flags.ts';

export const RECURSIVE_FLAG: FlagSpec = {
  name: 'recursive',
  kind: 'bool',
  help: 'Use the secret at a path and all secrets below it. If both exist, this must be set to true or false.',
};

export const REFERENCE_FLAGS: readonly FlagSpec[] = [
  {
    name: 'resolve-references',
    kind: 'bool',
    help: 'In the values of KV secrets, replace ${KEY} and ${PATH#KEY}. Your token reads them.',
  },
  {
    name: 'reference-scope',
    kind: 'text',
    value: 'string',
    help: 'For a ${KEY} that is overridden, "environment" takes the final value, and "secret" (the default) that of its own secret.',
  },
];

/** For the commands that turn secrets into environment variables. */
export const VARIABLE_FLAGS: readonly FlagSpec[] = [
  { name: 'env', kind: 'text', value: 'string', help: 'Environment of the project file. Paths and -set add to it.' },
  {
    name: 'set',
    kind: 'map',
    value: 'name=value',
    help: "Set a variable, with references: -set='PGUSER=${database/creds/shop#username}'. May be repeated.",
  },
  RECURSIVE_FLAG,
  ...REFERENCE_FLAGS,
  {
    name: 'allow-env',
    kind: 'texts',
    value: 'names',
    help: 'Let secrets set these variables, which control how programs run: PATH, NODE_OPTIONS, LD_PRELOAD and others.',
  },
];

export const runCommand: Command = {
  name: 'run',
  synopsis: 'Run a program with secrets in its environment',
  usage: '[options] -- COMMAND [ARGS...]',
  help: 'Starts a program with each key of the secrets as an environment variable, and exits with its exit code. Dynamic credentials are renewed while it runs, and revoked when it exits. No secret is written to disk.\n\n    $ vault run -path=secret/shop/dev -- npm run dev\n\nWithout -path, the paths come from the project file (see "project init"):\n\n    $ vault run -env=staging -watch -- python app.py',
  http: true,
  foreignWords: true,
  flags: [
    {
      name: 'path',
      kind: 'texts',
      completes: 'kv-path',
      value: 'string',
      keepsSpaces: true,
      help: 'Path of a KV secret or folder, or of dynamic credentials. May be repeated: later paths override earlier ones.',
    },
    { name: 'watch', kind: 'bool', help: 'Restart the program when a value changes, and before credentials expire.' },
    {
      name: 'watch-interval',
      kind: 'duration',
      value: 'duration',
      help: 'How often -watch reads the secrets. The default is 5s, and the minimum 1s.',
    },
    {
      name: 'keep-leases',
      kind: 'bool',
      help: 'If the program exits with 0, let dynamic credentials expire instead of revoking them. For a program that starts a background service.',
    },
    {
      name: 'supervise',
      kind: 'bool',
      help: 'Run the program as a child process even without -watch or leases, so that SIGTERM also stops its descendants.',
    },
    ...VARIABLE_FLAGS,
  ],
  arguments: { min: 0, max: Number.POSITIVE_INFINITY },
  run: async (context) => (await import('../run/run-program.ts')).runProgram(context),
};
