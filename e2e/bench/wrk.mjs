/** Load from `wrk`, which takes little of the cores that it shares with the servers, and adds nothing to what they need. */
import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { root } from '../harness/program.mjs';

const CONNECTIONS = 32;

/** @throws Error that says what to install */
export function needWrk() {
  try {
    execFileSync('wrk', ['-v'], { stdio: 'ignore' });
  } catch (error) {
    // it says its version with exit code 1
    if (error.code === 'ENOENT') throw new Error('wrk is missing: apt-get install wrk', { cause: error });
  }
}

/** A request as bytes on the wire. */
export function requestText(method, path, { token, body } = {}) {
  const text = body === undefined ? '' : JSON.stringify(body);
  const head = [`${method} /v1/${path} HTTP/1.1`, 'Host: 127.0.0.1'];
  if (token) head.push(`X-Vault-Token: ${token}`);
  if (body !== undefined) head.push('Content-Type: application/json', `Content-Length: ${Buffer.byteLength(text)}`);
  return `${head.join('\r\n')}\r\n\r\n${text}`;
}

/**
 * Sends requests, in turn and without end, by 32 connections with one under way on each.
 *
 * @param {{port: number, tls?: boolean, requests: string[], seconds: number, connections?: number, pauseMs?: number, until?: Promise<unknown>}} job
 *   `pauseMs`: how long each connection rests before a request; `until`: ends it earlier
 * @returns {Promise<{count: number, perSecond: number, p50Ms: number, p99Ms: number, failed: number}>} `failed` are those that were
 *   lost, and those that were answered by a status from 400 on
 */
export async function load({ port, tls = false, requests, seconds, connections = CONNECTIONS, pauseMs, until }) {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-bench-'));
  try {
    const file = join(folder, 'requests');
    writeFileSync(file, requests.map((each) => `${each}\0`).join(''));
    const options = [
      '-t1',
      `-c${connections}`,
      `-d${seconds}s`,
      '--timeout=10s',
      '-s',
      join(root, 'e2e/bench/prepared.lua'),
    ];
    const child = spawn('wrk', [...options, `${tls ? 'https' : 'http'}://127.0.0.1:${port}`], {
      stdio: ['ignore', 'pipe', 'inherit'],
      env: { ...process.env, REQUESTS: file, ...(pauseMs ? { PAUSE_MS: String(pauseMs) } : {}) },
    });
    // It still says its figures.
    const stop = () => void child.kill('SIGINT');
    until?.then(stop, stop);
    const output = await text(child.stdout);
    const { refused, lost, seconds: took, ...figures } = JSON.parse(output.trim().split('\n').at(-1));
    return { ...figures, perSecond: figures.count / took, failed: refused + lost };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
