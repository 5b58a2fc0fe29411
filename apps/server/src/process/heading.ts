/**
 * A line that scripts wait for, such as `==> Coffer server started!`. Called as `vault`, the program prints it under
 * both names, for scripts written against either product.
 */
export function heading(text: string): string {
  const names = process.env.COFFER_CALLED_AS === 'vault' ? ['Vault', 'Coffer'] : ['Coffer'];
  return names.map((name) => `==> ${name} server ${text}\n`).join('');
}
