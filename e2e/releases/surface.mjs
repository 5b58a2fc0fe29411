/**
 * The public surface as text: on each line a subject, such as a route or a command, a tab, and its members. A build
 * may add subjects and members, except members that begin with `!`, which demand something of the caller.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

export const surfaceFile = join(import.meta.dirname, 'testdata/surface.txt');

/** @param {Iterable<[string, string[]]>} entries a subject may repeat @returns {Map<string, string[]>} */
export function surfaceOf(entries) {
  const groups = Map.groupBy(entries, ([subject]) => subject);
  const membersOf = (subject) => groups.get(subject).flatMap(([, all]) => all.map((one) => one.replace(/\s+/g, '')));
  return new Map([...groups.keys()].sort().map((subject) => [subject, [...new Set(membersOf(subject))].sort()]));
}

export const printSurface = (surface) =>
  [...surface].map(([subject, members]) => `${`${subject}\t${members.join(' ')}`.trimEnd()}\n`).join('');

export function parseSurface(text) {
  const rows = text.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
  return new Map(rows.map((row) => row.split('\t')).map(([subject, members]) => [subject, members?.split(' ') ?? []]));
}

/** @returns {string[]} what `current` has removed, retyped or made mandatory */
export function breaksOf(promised, current) {
  return [...promised].flatMap(([subject, members]) => {
    const now = current.get(subject);
    if (!now) return [`${subject}: removed`];
    const lost = members.filter((member) => !member.startsWith('!') && !now.includes(member));
    const demanded = now.filter((member) => member.startsWith('!') && !members.includes(member));
    return [
      ...lost.map((member) => `${subject}: ${member} removed or retyped`),
      ...demanded.map((member) => `${subject}: ${member.slice(1)} now required`),
    ];
  });
}

/** All but the responses, which nothing declares. @param {string} checkout a built one */
export function declaredSurface(checkout) {
  const args = ['--conditions=@coffer/source', join(import.meta.dirname, 'declarations.mjs'), checkout];
  return parseSurface(execFileSync(process.execPath, args, { encoding: 'utf8', maxBuffer: Infinity }));
}
