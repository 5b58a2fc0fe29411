import { LoginError } from '@coffer/login-method';
import type { LoginMethod } from '@coffer/login-method';

export const spiffeLogin: LoginMethod = {
  defaultPath: 'spiffe',
  help: `Usage: {program} login -method=spiffe [CONFIG K=V...]

  The SPIFFE auth method allows workloads to authenticate with a JWT-SVID, as
  the Workload API gives it:

      $ {program} login -method=spiffe role=billing jwt=@svid.txt

Configuration:

  jwt=<string>
      The JWT-SVID. If omitted, the CLI prompts for it.

  role=<string>
      Name of the role.`,
  async login({ path, config, mayAsk, askHidden, send }) {
    const { role, jwt } = config;
    if (typeof role !== 'string' || role === '') throw new LoginError("'role' must be supplied");
    const given = typeof jwt === 'string' ? jwt : '';
    if (given === '' && !mayAsk) throw new LoginError("'jwt' must be specified and refusing to pull from stdin");
    const token = given || (await askHidden('JWT-SVID (will be hidden): '));
    return send({ method: 'PUT', path: `auth/${path}/login`, body: { role, jwt: token.trim() } });
  },
};
