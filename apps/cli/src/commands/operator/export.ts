import type { Command } from '../../command.ts';

export const operatorExportCommands: readonly Command[] = [
  {
    name: 'operator export',
    synopsis: 'Writes the configuration as files, without secrets',
    usage: '[options] DIR',
    help: 'Writes a file for each mount, role, policy and other setting of a namespace and all below it, with names in place of IDs. A keyed hash replaces each value that may be secret. An unchanged cluster gives the same bytes, so "git diff" shows drift. The files of deleted objects are deleted, and no other file is changed.\n\n    $ vault operator export config\n\nWhat cannot be read is named, and keeps its file. The exit code is then 2.\n\nWith -format=terraform, the files hold import blocks. Settings that the provider does not carry are named, and the exit code is then 3:\n\n    $ vault operator export -format=terraform infra',
    http: true,
    ownFormats: ['terraform'],
    flags: [
      { name: 'format', kind: 'text', value: 'string', help: 'Format of the files: "json" (default) or "terraform".' },
      {
        name: 'ignore',
        kind: 'texts',
        value: 'prefix',
        help: 'Do not read paths that begin with this, and keep their files. It can be given several times.',
      },
    ],
    arguments: { min: 1, max: 1 },
    run: async (context) => (await import('./export-directory.ts')).runExport(context),
  },
];
