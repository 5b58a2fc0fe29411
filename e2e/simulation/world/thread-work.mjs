/** Runs in this thread what a node hands to others. A thread takes a second to start, while the clock would race on. */
import { withCheapPasswords } from '../../../apps/server/dist/cheap-passwords.fixture.js';

/** The password of an unknown user is compared with a hash of the default cost. All other hashes have the lowest. */
const withLowestCost = ([password, hash, cost]) => [password, `$2b$04${hash.slice('$2b$10'.length)}`, cost];

/** Each node loads its own copy of a module, which may keep state between calls. @param {{id: string}} node */
export const replaceWorkOf = (node) => (work) => {
  async function run(...args) {
    const module = await import(`${work.module}?${node.id}`);
    return module[work.name](...(work.name === 'comparePassword' ? withLowestCost(args) : args));
  }
  return { ...withCheapPasswords({ ...work, run }), effort: () => 'instant' };
};
