import type { LoginMethod } from '@coffer/login-method';

export const certLogin: LoginMethod = {
  defaultPath: 'cert',
  help: `Usage: {program} login -method=cert [CONFIG K=V...]

  The cert auth method allows clients to authenticate using the certificate that
  they show for TLS. The flags -client-cert and -client-key name it, as for any
  other command:

      $ {program} login -method=cert -client-cert=cert.pem -client-key=key.pem

Configuration:

  name=<string>
      The entry below certs/ to log in by. The first one that fits is taken if
      it is left out.`,
  login: ({ path, config: { name }, send }) =>
    send({ method: 'PUT', path: `auth/${path}/login`, body: typeof name === 'string' ? { name } : {} }),
};
