/** `specs.mjs FILE…` runs spec files in this process, on one core. */
import { run } from 'jest';

const reporter = `--reporters=${import.meta.dirname}/jest/count-reporter.mjs`;
await run([reporter, '--ci', '--runInBand', '--runTestsByPath', ...process.argv.slice(2)]);
// As a worker of Jest would: clients of some libraries keep idle connections.
process.stdout.write('', () => process.exit());
