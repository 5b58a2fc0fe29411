/**
 * Whether a server may take a password for an empty one, with which many let anybody in, as nobody. To programs written
 * in C a text ends at its first zero byte.
 */
export const isNoPassword = (password: string): boolean => password === '' || password.startsWith('\0');
