// `npm run bench:replication -- [load] [bootstrap] [regions] [--keys=100000,1000000]`
import { parseArgs } from 'node:util';
import { bootstrap } from './bootstrap.mjs';
import { load } from './load.mjs';
import { regions } from './regions.mjs';

const PARTS = { load, bootstrap, regions };
const { values, positionals } = parseArgs({
  options: { keys: { type: 'string', default: '100000,1000000' } },
  allowPositionals: true,
});

function positive(name, text) {
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`--${name}: "${text}" is not a positive integer`);
  return Number(text);
}

const options = {
  keys: values.keys.split(',').map((text) => positive('keys', text)),
};
const unknown = positionals.find((name) => !Object.hasOwn(PARTS, name));
if (unknown !== undefined) throw new Error(`"${unknown}" is none of ${Object.keys(PARTS).join(', ')}`);
for (const name of positionals.length > 0 ? positionals : Object.keys(PARTS)) await PARTS[name](options);
process.exit();
