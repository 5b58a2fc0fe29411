import { mkdirSync } from 'node:fs';
import { runScript } from '../harness/printed-commands.mjs';
import { root } from '../harness/program.mjs';

/** With the machine's Node: `npm test` puts the checkout's own first. */
export const PATH = process.env.PATH.split(':')
  .filter((folder) => !folder.includes('node_modules'))
  .join(':');

/** Makes a fresh clone, with what is not committed yet. @param {string} checkout a new directory */
export function copySource(checkout) {
  mkdirSync(checkout);
  // After a commit of this many files, git would pack them in the background, while the test reads the directory.
  const script = `git -C '${root}' ls-files -z --cached --others --exclude-standard |
      tar -C '${root}' --null --ignore-failed-read -T - -cf - | tar -xf -
    git init -q && git config gc.auto 0 && git config maintenance.auto false
    git add -A && git -c user.name=test -c user.email=test@example.com commit -qm test`;
  runScript(script, { cwd: checkout, env: { PATH }, sandbox: false });
}
