import type { LoginMethod } from '@coffer/login-method';

export const appRoleLogin: LoginMethod = {
  defaultPath: 'approle',
  help: `Usage: {program} login -method=approle [CONFIG K=V...]

  The approle auth method allows machines to authenticate with a role ID
  and a secret ID:

      $ {program} login -method=approle role_id=... secret_id=@secret-id.txt

Configuration:

  role_id=<string>
      The ID of the role.

  secret_id=<string>
      A secret ID of the role. Required unless bind_secret_id is false.`,
  login: ({ path, config, send }) => send({ method: 'PUT', path: `auth/${path}/login`, body: config }),
};
