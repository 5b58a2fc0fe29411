import { readFileSync } from 'node:fs';
import { rejectOnWindows } from './windows.ts';

const TABLES = { user: '/etc/passwd', group: '/etc/group' } as const;

/** The ID of a user or group of this machine, given by name or as a number. Undefined for an unknown name. */
export function accountId(kind: keyof typeof TABLES, name: string): number | undefined {
  rejectOnWindows(`${kind} "${name}": file owners`, 'chown');
  if (/^\d+$/.test(name)) return Number(name);
  const id = readFileSync(TABLES[kind], 'utf8')
    .split('\n')
    .find((entry) => entry.startsWith(`${name}:`))
    ?.split(':')[2];
  return id === undefined ? undefined : Number(id);
}
