/** `npm run test:releases -- [FILE…] [--test-name-pattern=…]`: the tests of this directory, with their long cases. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const words = process.argv.slice(2);
const flags = words.filter((word) => word.startsWith('-'));
const tasks = words.filter((word) => !flags.includes(word)).map((file) => `releases/${file.split('.')[0]}`);
const runner = fileURLToPath(new URL('../../tools/test.sh', import.meta.url));
const args = [runner, '--long', ...flags, ...(tasks.length > 0 ? tasks : ['releases'])];
process.exitCode = spawnSync('sh', args, { stdio: 'inherit' }).status ?? 1;
