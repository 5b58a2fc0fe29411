/** Runs the tests of the pki engine, and gives the certificates and lists that were signed meanwhile (`./keep-signed.mjs`). */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { der, derElements, pemOf } from '../../libs/formats/x509/dist/index.js';
import { node, root } from '../harness/program.mjs';

const endToEnd = (name) => ['--test', '--test-isolation=none', `e2e/pki/${name}.test.mjs`];

export const RUNS = {
  specs: ['node_modules/jest/bin/jest.js', 'libs/plugins/secrets/pki', '--runInBand'],
  conformance: ['e2e/conformance/run.mjs', '--only=pki'],
  acme: endToEnd('acme'),
  est: endToEnd('est'),
};

/** @param {keyof RUNS} by */
export function runKeeping(by, folder) {
  const keeper = `--import=${pathToFileURL(join(root, 'e2e/pki/keep-signed.mjs'))}?${new URLSearchParams({ folder, by })}`;
  // With the last variable a test would report to this runner, not by its exit code.
  const env = {
    ...process.env,
    NODE_OPTIONS: keeper,
    COFFER_TESTED_NODE_OPTIONS: keeper,
    NODE_TEST_CONTEXT: undefined,
  };
  const { status, stdout, stderr } = spawnSync(node, RUNS[by], { cwd: root, env, encoding: 'utf8' });
  assert.equal(status, 0, `${by} failed:\n${stdout}${stderr}`);
}

const [INTEGER, BITS, UTC_TIME, TIME, SEQUENCE, VERSION, CONSTRUCTED] = [0x02, 0x03, 0x17, 0x18, 0x30, 0xa0, 0x20];

/** The extensions with the id of a key, and with the number of a list. */
const NUMBERING = ['2.5.29.14', '2.5.29.35', '2.5.29.20', '2.5.29.27'].map(der.objectId);

const text = (bytes) => Buffer.from(bytes).toString('latin1');

/** An element but for its numbers, keys and times. The year stays: zlint chooses its rules by it. */
function shapeOf({ tag, whole, content }) {
  if (tag === BITS || (tag === INTEGER && content.length > 1)) return `${tag}:${content.length}`;
  if (tag === UTC_TIME || tag === TIME) return text(whole.subarray(0, -'MMDDhhmmssZ'.length));
  if (!(tag & CONSTRUCTED)) return text(whole);
  const parts = derElements(content);
  const isNumbering = parts.length > 1 && NUMBERING.some((id) => id.equals(parts[0].whole));
  if (isNumbering) return `${parts.slice(0, -1).map(shapeOf).join()}:${parts.at(-1).content.length}`;
  return `${tag}(${parts.map(shapeOf).join()})`;
}

/** @returns {{kind: 'cert' | 'crl', by: string, shape: string, bytes: Buffer, pem: string}[]} without requests and answers of OCSP */
export function keptIn(folder) {
  const lines = readdirSync(folder).flatMap((name) => readFileSync(join(folder, name), 'utf8').trim().split('\n'));
  return lines.flatMap((line) => {
    const { by, content, signature } = JSON.parse(line);
    const [signed] = derElements(Buffer.from(content, 'base64'));
    const parts = derElements(signed.content);
    const isCertificate = parts[0].tag === VERSION && parts[2]?.tag === SEQUENCE;
    if (!isCertificate && !(parts[0].tag === INTEGER && [UTC_TIME, TIME].includes(parts[3].tag))) return [];
    const whole = der.sequence(
      signed.whole,
      parts[isCertificate ? 2 : 1].whole,
      der.bits(Buffer.from(signature, 'base64')),
    );
    const pem = pemOf(isCertificate ? 'CERTIFICATE' : 'X509 CRL', whole.toString('base64'));
    return [{ kind: isCertificate ? 'cert' : 'crl', by, shape: shapeOf(signed), bytes: whole, pem }];
  });
}
