/** What bounds other rows: the start of Node, a request over TLS, and the hash of a password. */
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

/** The least that a command does: it verifies the server's certificate, and sends one request. */
const ONE_REQUEST = `
  const [, url, caFile] = process.argv;
  const ca = require('node:fs').readFileSync(caFile);
  require('node:https').get(url, { ca, agent: false }, (response) => response.pipe(process.stdout));`;

async function requestFromNode(server) {
  const args = ['-e', ONE_REQUEST, `${server.url}/v1/sys/health`, server.cluster.tls.certificate];
  return async () => {
    const { stdout } = await promisify(execFile)(node, args, { env: {} });
    assert.equal(JSON.parse(stdout).sealed, false);
  };
}

async function passwordCheck(_server, data) {
  const password = data.word('ann');
  const hash = await bcrypt.hash(password, BCRYPT_COST);
  return async () => assert.ok(await bcrypt.compare(password, hash));
}

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  { name: 'floor-node-start', isFloor: true, runs: 9, prepare: async () => startNode },
  { name: 'floor-node-request', isFloor: true, runs: 9, prepare: requestFromNode },
  { name: 'floor-password-hash', isFloor: true, clients: HASHING_CLIENTS, prepare: passwordCheck },
  {
    name: 'floor-node-request-and-hash',
    isFloor: true,
    runs: 5,
    async prepare(server, data) {
      const checkPassword = await passwordCheck(server, data);
      const request = await requestFromNode(server);
      return () => request().then(checkPassword);
    },
  },
];
