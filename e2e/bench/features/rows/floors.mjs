/** What bounds other rows, measured without a server: the start of Node, and the hash of a password. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import bcrypt from 'bcrypt';
import { node } from '../../../harness/program.mjs';

/** The cost that Vault and Coffer give a `userpass` password. */
const BCRYPT_COST = 10;

/** How many clients a row that hashes passwords has. */
export const HASHING_CLIENTS = 4;

/** Every client of the API loads TLS. */
async function startNode() {
  const { stdout } = await promisify(execFile)(node, ['-p', 'typeof require("node:https").request'], { env: {} });
  assert.equal(stdout, 'function\n');
}

async function passwordCheck(_server, data) {
  const password = data.word('ann');
  const hash = await bcrypt.hash(password, BCRYPT_COST);
  return async () => assert.ok(await bcrypt.compare(password, hash));
}

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  { name: 'floor-node-start', isFloor: true, runs: 9, prepare: async () => startNode },
  { name: 'floor-password-hash', isFloor: true, clients: HASHING_CLIENTS, prepare: passwordCheck },
  {
    name: 'floor-node-start-and-hash',
    isFloor: true,
    runs: 5,
    async prepare(server, data) {
      const checkPassword = await passwordCheck(server, data);
      return () => startNode().then(checkPassword);
    },
  },
];
