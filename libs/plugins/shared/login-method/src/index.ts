export { LoginError } from './login-error.ts';
export type { LoginAnswer, LoginMethod, LoginRequest, LoginSession } from './login-method.ts';
export { passwordLogin } from './password-login.ts';
export type { PasswordLogin } from './password-login.ts';
