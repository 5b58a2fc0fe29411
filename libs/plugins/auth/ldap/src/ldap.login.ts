import { passwordLogin } from '@coffer/login-method';

export const ldapLogin = passwordLogin({
  type: 'ldap',
  users: 'an LDAP directory',
  variable: 'LDAP_PASSWORD',
  defaultUser: (env) => env.LOGNAME || env.USER || undefined,
});
