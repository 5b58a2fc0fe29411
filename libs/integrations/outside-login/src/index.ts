export { AskedOnce } from './asked-once.ts';
export { Complaints } from './complaints.ts';
export { groupKey } from './group-key.ts';
export { isNoPassword } from './is-no-password.ts';
export { PasswordSeal } from './password-seal.ts';
export { userName } from './user-name.ts';
