import { LoginError } from '@coffer/login-method';
import type { LoginMethod } from '@coffer/login-method';

export { oidcLogin } from './oidc/oidc.login.ts';

export const jwtLogin: LoginMethod = {
  defaultPath: 'jwt',
  help: `Usage: {program} login -method=jwt [CONFIG K=V...]

  The jwt auth method allows machines to authenticate with a JWT from an
  external issuer, such as a CI system:

      $ {program} login -method=jwt role=deploy jwt=@token.txt

  For a browser login, use -method=oidc.

Configuration:

  jwt=<string>
      The token. If omitted, the CLI prompts for it.

  role=<string>
      Name of the role (default: the default_role of the mount).`,
  async login({ path, config, mayAsk, askHidden, send }) {
    const given = typeof config.jwt === 'string' ? config.jwt : '';
    if (given === '' && !mayAsk) throw new LoginError("'jwt' must be specified and refusing to pull from stdin");
    const jwt = given || (await askHidden('Token (will be hidden): '));
    // A file ends with a line break.
    return send({ method: 'PUT', path: `auth/${path}/login`, body: { ...config, jwt: jwt.trim() } });
  },
};
