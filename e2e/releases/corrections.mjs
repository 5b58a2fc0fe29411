/**
 * Where this build differs from the latest release on purpose, by that release's short commit. Only a wrong or unsafe
 * result may be corrected: matching Vault is no reason. `changes` are the lines that the failing test prints.
 */
import assert from 'node:assert/strict';

export const SURFACE_CORRECTIONS = {};

export const RESPONSE_CORRECTIONS = {};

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
