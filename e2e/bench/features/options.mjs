/** The command line of `npm run bench:features`. */
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { coffer } from '../../harness/program.mjs';
import { atLeast, oneOf } from '../compare/options.mjs';
import { GROUPINGS } from '../compare/profile.mjs';
import { ROWS } from './rows.mjs';

export const USAGE = `npm run bench:features -- [options]
  --subject PROGRAM  what is measured (this checkout, as it was last built)
  --peer PROGRAM     Vault, OpenBao or another build of Coffer; repeatable
  --only LIST        names of rows, or their beginnings
  --list             prints the rows' names
  --seed 1           changes the data
  --scale 1          multiplies the sizes that the rows' names state
  --profile          prints each row's CPU profile on the subject
  --by file          sums a profile by package, file or function
  --rounds 3  --seconds 0.3`;

/** @param {string} name @param {string} value @returns {number} */
function positive(name, value) {
  const number = Number(value);
  if (number > 0 && Number.isFinite(number)) return number;
  throw new Error(`--${name}: expected a positive number, not "${value}"`);
}

/** The rows that begin with one of the prefixes, and their floors. @param {string[]} prefixes */
function selectRows(prefixes) {
  const names = new Set();
  for (const prefix of prefixes) {
    const matches = ROWS.filter(({ name }) => name.startsWith(prefix));
    if (prefix === '' || matches.length === 0) throw new Error(`--only: no row begins with "${prefix}"; see --list`);
    for (const { name, floor } of matches) names.add(name).add(floor);
  }
  return ROWS.filter(({ name }) => names.has(name));
}

/** Commands run in another directory, so a relative path must be resolved. A bare name is left to `PATH`. */
const programPath = (program) => (program.includes('/') ? resolve(program) : program);

/** @param {string[]} args @throws Error that names the invalid option */
export function readOptions(args) {
  const text = (value) => ({ type: 'string', default: value });
  const flag = { type: 'boolean', default: false };
  const { values } = parseArgs({
    args,
    options: {
      subject: text(coffer),
      peer: { ...text([]), multiple: true },
      only: { type: 'string' },
      list: flag,
      seed: text('1'),
      scale: text('1'),
      profile: flag,
      by: text('file'),
      rounds: text('3'),
      seconds: text('0.3'),
    },
  });
  return {
    programs: [values.subject, ...values.peer].map(programPath),
    rows: values.only === undefined ? ROWS : selectRows(values.only.split(',')),
    list: values.list,
    seed: values.seed,
    scale: positive('scale', values.scale),
    profile: values.profile,
    by: oneOf('by', values.by, Object.keys(GROUPINGS)),
    rounds: atLeast('rounds', values.rounds, 1),
    seconds: positive('seconds', values.seconds),
  };
}
