/**
 * An application of the manual's pool, run in the folder that has the printed files. Its writers outnumber the pool's
 * connections. It stops when standard input ends, and prints what was committed and what has failed.
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';

const WRITERS = 14;

const { transaction } = await import(pathToFileURL(join(process.cwd(), 'database.mjs')));
const failures = [];
let sent = 0;
let isStopping = false;

async function insert(client, number) {
  await client.query('INSERT INTO orders (number) VALUES ($1)', [number]);
  // Most of the time, each connection is within a transaction.
  await client.query('SELECT pg_sleep(0.1)');
}

async function write() {
  while (!isStopping) {
    const number = sent++;
    await transaction((client) => insert(client, number)).catch((error) => failures.push(`${error} ${error.cause}`));
    await sleep(10);
  }
}

process.stdin.on('end', () => (isStopping = true)).resume();
await Promise.all(Array.from({ length: WRITERS }, write));
process.stdout.write(JSON.stringify({ sent, failures }), () => process.exit(0));
