/** Specs run in the worker's own global scope, see `runtime.mjs`. What a file of them changes there is put back after it. */
import { ModuleMocker } from 'jest-mock';
import { isSkippedOffLinux } from '../linux-only.mjs';
import { leadBack } from './stacks.mjs';

/** By these, Jest keeps the tests of one file. */
const OF_ONE_FILE = new Set(['EVENT_HANDLERS', 'JEST_STATE_SYMBOL', 'RETRY_TIMES_SETTER']);

const fullNameOf = ({ name, parent }) => (parent ? `${fullNameOf(parent)} ${name}` : '');

export default class ProcessEnvironment {
  global = globalThis;
  moduleMocker = new ModuleMocker(globalThis);
  #variables = { ...process.env };
  #exit = process.exit;

  getVmContext() {
    return null;
  }

  async setup() {
    Error.prepareStackTrace = undefined;
  }

  handleTestEvent({ name, test }, { unhandledErrors }) {
    if (name === 'test_start' && isSkippedOffLinux(fullNameOf(test))) test.mode = 'skip';
    if (name === 'test_done') leadBack(test.errors);
    if (name === 'run_finish') leadBack(unhandledErrors);
  }

  async teardown() {
    process.exit = this.#exit;
    for (const name of Object.keys(process.env)) if (!(name in this.#variables)) delete process.env[name];
    Object.assign(process.env, this.#variables);
    for (const key of Object.getOwnPropertySymbols(globalThis))
      if (OF_ONE_FILE.has(key.description)) delete globalThis[key];
  }
}
