/** The generated references say what the declarations say. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { CONDITION_TYPES } from '../../apps/server/dist/condition-types.js';
import { STANZAS } from '../../libs/base/config/dist/settings/stanzas.js';
import { SEAL_TYPES } from '../../libs/encryption/seals/dist/seal-types.js';
import { conditionsPage } from '../../tools/docs/reference/conditions.mjs';
import { node, root } from '../harness/program.mjs';

it('has API, CLI, settings and conditions references that are up to date', () => {
  const args = ['--conditions=@coffer/source', 'tools/docs/reference.mjs', '--check'];
  const { status, stderr } = spawnSync(node, args, { cwd: root, encoding: 'utf8' });
  assert.equal(status, 0, stderr);
});

it('has alert rules that name only existing conditions', () => {
  const rules = readFileSync(join(root, 'helm/monitoring/alerts.yaml'), 'utf8');
  const named = rules.match(/(?<=code(?:=|=~|!~)")[^"]+/g).flatMap((alternatives) => alternatives.split('|'));
  const unknown = named.filter((name) => !CONDITION_TYPES.some(({ code }) => code === name));
  assert.deepEqual(unknown, []);
});

it('rejects a condition whose runbook does not exist', () => {
  for (const runbook of ['operations/runbooks.md#missing', 'missing.md#triage']) {
    const types = [...CONDITION_TYPES, { ...CONDITION_TYPES[0], code: 'new', runbook }];
    assert.throws(() => conditionsPage(types), /new: the runbook/);
  }
});

/** Enough for each seal type to read its whole stanza, which contacts nothing. */
const SEAL_VALUES = {
  ...Object.fromEntries(
    'kms_key_id region vault_name key_name project key_ring crypto_key lib token_label pin key_label token mount_path current_key_id'
      .split(' ')
      .map((name) => [name, 'a']),
  ),
  address: 'https://127.0.0.1:1',
  current_key: randomBytes(32).toString('hex'),
};

for (const seal of SEAL_TYPES) {
  it(`documents the settings that seal "${seal.type}" reads`, () => {
    const read = new Set();
    const text = (name) => read.add(name) && SEAL_VALUES[name];
    const ignore = () => undefined;
    const refuse = (_, message) => new Error(message);
    seal.read({
      text,
      overridable: text,
      bool: (name) => Boolean(text(name)),
      environment: ignore,
      caution: ignore,
      refuse,
    });
    const { settings, notInEffect } = STANZAS.find(({ name }) => name === `seal "${seal.type}"`);
    assert.deepEqual([...read].sort(), Object.keys({ ...settings, ...notInEffect }).sort());
  });
}
