/**
 * Where this build differs from the latest release on purpose, by that release's short commit. Each corrects a wrong
 * or unsafe result, or has an upgrade step in the changelog. `changes` are the lines that the failing test prints.
 */
import assert from 'node:assert/strict';
import { SDK_CORRECTIONS } from './sdk-corrections.mjs';

export const SURFACE_CORRECTIONS = {
  e77f0f4c: [...SDK_CORRECTIONS],
};

export const RESPONSE_CORRECTIONS = {
  e77f0f4c: [
    {
      reason: "A write that omitted a JWT mount's bound_issuer let tokens of any issuer in.",
      changes: ['jwt/01-config.txt:104 body.data.bound_issuer "" -> "https://issuer.example.com"'],
    },
  ],
};

/** The stored fields of any release that this build returns with another value, by the path in the snapshots. */
export const STORED_CORRECTIONS = {
  // Releases stored their default, with which a requested not_after lifted the role's max_ttl.
  'pki/roles/r': { not_after_bound: 'ttl-limited' },
};

/** @param {{reason: string, changes: string[]}[]} corrections must list exactly what was found */
export function assertCorrections(found, corrections = []) {
  for (const { reason, changes } of corrections) assert.ok(reason, `no reason is given for ${changes}`);
  const listed = corrections.flatMap(({ changes }) => changes);
  const faults = [
    ...found.filter((change) => !listed.includes(change)),
    ...listed.filter((change) => !found.includes(change)).map((change) => `listed, but not found: ${change}`),
  ];
  assert.ok(faults.length === 0, `differences from the release (see e2e/releases/README.md):\n${faults.join('\n')}`);
}
