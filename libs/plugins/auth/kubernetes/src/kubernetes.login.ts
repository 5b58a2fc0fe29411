import { readFileSync } from 'node:fs';
import { LoginError } from '@coffer/login-method';
import type { LoginMethod, LoginSession } from '@coffer/login-method';

const POD_TOKEN = '/var/run/secrets/kubernetes.io/serviceaccount/token';

export const kubernetesLogin: LoginMethod = {
  defaultPath: 'kubernetes',
  help: `Usage: {program} login -method=kubernetes [CONFIG K=V...]

  The kubernetes auth method allows service accounts of a Kubernetes cluster to
  authenticate using their tokens.

  In a pod, the role is enough:

      $ {program} login -method=kubernetes role=my-role

  Outside a pod, the CLI prompts for the token without echo, or takes it as an
  argument:

      $ {program} login -method=kubernetes role=my-role jwt=@token.txt

Configuration:

  jwt=<string>
      The service account token (default: the token mounted in the pod).

  role=<string>
      Name of the role.`,
  async login(session) {
    const { path, config, send } = session;
    const { role, jwt } = config;
    if (typeof role !== 'string' || role === '') throw new LoginError("'role' must be supplied");
    const token = typeof jwt === 'string' && jwt !== '' ? jwt : (podToken() ?? (await askedToken(session)));
    return send({ method: 'PUT', path: `auth/${path}/login`, body: { role, jwt: token.trim() } });
  },
};

/** @returns undefined outside of a pod */
function podToken(): string | undefined {
  try {
    return readFileSync(POD_TOKEN, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw new LoginError(`failed to read the service account token of the pod: ${(error as Error).message}`);
  }
}

function askedToken({ mayAsk, askHidden }: LoginSession): Promise<string> {
  if (!mayAsk) throw new LoginError("'jwt' not supplied and refusing to pull from stdin");
  return askHidden('JWT (will be hidden): ');
}
