import type { LoginMethod } from '@coffer/login-method';

export const certLogin: LoginMethod = {
  defaultPath: 'cert',
  help: `Usage: {program} login -method=cert [CONFIG K=V...]

  The cert auth method allows clients to authenticate with a TLS client
  certificate. Pass it with the -client-cert and -client-key flags, as for any
  other command:

      $ {program} login -method=cert -client-cert=cert.pem -client-key=key.pem

Configuration:

  name=<string>
      Name of the certificate role (default: the first one that matches).`,
  login: ({ path, config: { name }, send }) =>
    send({ method: 'PUT', path: `auth/${path}/login`, body: typeof name === 'string' ? { name } : {} }),
};
