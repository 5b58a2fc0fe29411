import type { Command } from '../command.ts';

export const projectInitCommand: Command = {
  name: 'project init',
  synopsis: 'Write a project file to commit',
  usage: '[options] ENVIRONMENT=PATH...',
  help: 'Writes .coffer.json with the address, the namespace, the login method and the secret paths of each environment. Commands use it in this directory and below. The first environment is the default. Repeat an environment to give it more paths.\n\n    $ vault project init -address=https://coffer.example.com -method=oidc dev=secret/shop/dev prod=secret/shop/prod',
  http: true,
  withoutProject: true,
  withoutStoredToken: true,
  setupFailureCode: 1,
  flags: [
    { name: 'method', kind: 'text', value: 'string', help: 'Auth method type for "login", such as "oidc".' },
    { name: 'login-path', kind: 'text', value: 'string', help: 'Its mount path. The default is its type.' },
    { name: 'role', kind: 'text', value: 'string', help: 'Role to log in with.' },
    { name: 'resolve-references', kind: 'bool', help: 'Let "run" resolve references between secrets.' },
    { name: 'force', kind: 'bool', help: 'Replace an existing project file.' },
  ],
  arguments: { min: 0, max: Number.POSITIVE_INFINITY },
  run: async (context) => (await import('../project/init-project.ts')).initProject(context),
};
