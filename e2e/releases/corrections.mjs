/**
 * Where this build differs from the latest release on purpose, by that release's short commit. Each corrects a wrong
 * or unsafe result, or has an upgrade step in the changelog. `changes` are the lines that the failing test prints.
 */
import assert from 'node:assert/strict';

export const SURFACE_CORRECTIONS = {
  '62e2d1fa': [
    {
      reason:
        'Both accept more: the default of tlsDisable is a string, and the added member of the context is optional.',
      changes: [
        'chart schema .global: tlsDisable:boolean removed or retyped',
        "export sdk DefinedPasswordChange: .inRequest(2):Pick<RequestContext,'outside'> removed or retyped",
      ],
    },
    {
      reason: 'It warned that leases could not be revoked, and now they can. It had no effect in an external plugin.',
      changes: ['export sdk warnOfLeases: removed'],
    },
    {
      reason: 'Every route rejects a safety option that it would ignore. No plugin was allowed to declare this trait.',
      changes: [
        'export sdk Destructive: removed',
        'export sdk ServerTraits: .destructive:Destructive removed or retyped',
        'export sdk ServerTraits: .destructive? removed or retyped',
      ],
    },
  ],
};

export const RESPONSE_CORRECTIONS = {
  '62e2d1fa': [
    {
      reason: 'A request succeeded although its limit or safety option was ignored: token_policies, and cas.',
      changes: [
        'approle/40-fields-of-other-paths.txt:25 status 200 -> 400',
        'policies/06-detailed-and-expiry.txt:156 status 204 -> 400',
      ],
    },
    {
      reason: 'A request succeeded, but undeleted no version, set no key usage, or left a key with other settings.',
      changes: [
        'kv2/04-delete-undelete-destroy.txt:113 status 204 -> 400',
        'pki/11-usages.txt:407 status 200 -> 400',
        'transit/32-keys-that-are-there.txt:37 status 200 -> 400',
        'transit/32-keys-that-are-there.txt:67 status 200 -> 400',
      ],
    },
    {
      reason: 'A requested not_after got a certificate beyond the maximum TTL.',
      changes: ['pki/09-ttl.txt:296 status 200 -> 400'],
    },
    {
      reason: "A write that omitted a policy's cas_required turned it off.",
      changes: [
        'policies/06-detailed-and-expiry.txt:26 body.data.cas_required false -> true',
        'policies/06-detailed-and-expiry.txt:47 body.data.key_info.px.cas_required false -> true',
        'policies/06-detailed-and-expiry.txt:77 body.data.cas_required false -> true',
      ],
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
