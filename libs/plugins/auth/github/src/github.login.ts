import { LoginError } from '@coffer/login-method';
import type { LoginMethod } from '@coffer/login-method';

export const githubLogin: LoginMethod = {
  defaultPath: 'github',
  help: `Usage: {program} login -method=github [CONFIG K=V...]

  The GitHub auth method allows members of an organization to authenticate
  using a personal access token. If it is omitted, the CLI reads it from
  COFFER_AUTH_GITHUB_TOKEN, or prompts for it without echo:

      $ {program} login -method=github

Configuration:

  token=<string>
      The personal access token, with the scope read:org.`,
  async login({ path, config, env, mayAsk, askHidden, send }) {
    const given = config.token || env.COFFER_AUTH_GITHUB_TOKEN || env.VAULT_AUTH_GITHUB_TOKEN;
    if (!given && !mayAsk) throw new LoginError("'token' not supplied and refusing to pull from stdin");
    const token = given || (await askHidden('GitHub Personal Access Token (will be hidden): '));
    return send({ method: 'PUT', path: `auth/${path}/login`, body: { token: String(token).trim() } });
  },
};
