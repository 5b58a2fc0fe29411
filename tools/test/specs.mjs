/** `specs.mjs FILE…` runs spec files in this process, on one core. */
import { run } from 'jest';

const reporter = `--reporters=${import.meta.dirname}/jest/count-reporter.mjs`;
await run([reporter, '--ci', '--runInBand', '--forceExit', '--runTestsByPath', ...process.argv.slice(2)]);
