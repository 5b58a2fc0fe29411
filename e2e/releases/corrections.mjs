/**
 * Where this build differs from a release on purpose, by the release's short commit. Only a wrong result may be
 * corrected: matching Vault is no reason. `changes` are the lines that the failing test prints.
 */
import assert from 'node:assert/strict';

export const SURFACE_CORRECTIONS = {};

export const RESPONSE_CORRECTIONS = {
  '59bc3c2b': [
    {
      reason: 'A Kubernetes configuration without a CA, which earlier releases accepted, was rejected.',
      changes: [
        'kubernetes/40-auth-without-ca.txt:9 status 400 -> 200',
        'kubernetes/40-auth-without-ca.txt:15 status 404 -> 200',
      ],
    },
    {
      reason: 'A rotation schedule that is written before its credential is valid, but was rejected.',
      changes: [
        'ldap/41-auth-rotation-fields.txt:126 status 400 -> 200',
        'read-back/50-aws-auth.txt:178 status 400 -> 200',
      ],
    },
    {
      reason: 'A repeated write replaced the SSH CA that hosts trust. The compatibility setting still allows it.',
      changes: ['ssh/40-clients.txt:75 status 200 -> 400', 'ssh/40-clients.txt:83 status 200 -> 204'],
    },
  ],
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
