export { generatePassword } from './generate-password.ts';
export { DEFAULT_PASSWORD_POLICY } from './password-policy.ts';
export * from './password-policies.path.ts';
export * from './password-policy-service.ts';
export * from './passwords.part.ts';
