import { passwordLogin } from '@coffer/login-method';

export const userpassLogin = passwordLogin({ type: 'userpass', users: "Vault's\n  internal user database" });
