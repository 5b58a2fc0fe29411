/** The contract against the mocks, or the accounts in COFFER_SYNC_ACCOUNTS: see docs/operations/sync-destinations.md. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describeContract } from './contract.mjs';
import { TYPES, startStore } from './mocks/index.mjs';

const file = process.env.COFFER_SYNC_ACCOUNTS;
if (file) {
  const accounts = Object.entries(JSON.parse(readFileSync(file, 'utf8')));
  assert.ok(
    accounts.length > 0 && accounts.every(([type]) => TYPES.includes(type)),
    `${file}: expected keys of ${TYPES}`,
  );
  for (const [type, fields] of accounts) describeContract('a real account', type, () => ({ fields }));
} else for (const type of TYPES) describeContract('the mock', type, () => startStore(type, { pageSize: 2 }));
