/**
 * Where this build differs from the latest release on purpose, by that release's short commit. Each corrects a wrong
 * or unsafe result, or has an upgrade step in the changelog. `changes` are the lines that the failing test prints.
 */
import assert from 'node:assert/strict';

export const SURFACE_CORRECTIONS = {
  '62e2d1fa': [
    {
      reason: 'Each had the name of a global flag, which the command still takes. The filter could never match.',
      changes: [
        'command audit search: -address:text removed or retyped',
        'command operator check acknowledge: -reason:text removed or retyped',
      ],
    },
    {
      reason:
        'Both accept more: the default of tlsDisable is a string, and the added member of the context is optional.',
      changes: [
        'chart schema .global: tlsDisable:boolean removed or retyped',
        "export sdk DefinedPasswordChange: .inRequest(2):Pick<RequestContext,'outside'> removed or retyped",
      ],
    },
    {
      reason: 'It is still an IntentType. It has gained members, and a type parameter with a default.',
      changes: [
        'export sdk DefinedPasswordChange: :IntentType<E> removed or retyped',
        'export sdk definePasswordChange: ():DefinedPasswordChange<E> removed or retyped',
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
    {
      reason: 'The chart does not keep the image name `coffer`: set global.image.repository.',
      changes: [
        'chart schema .global.image: keepShortName:boolean removed or retyped',
        'chart values .global.image: keepShortName removed or retyped',
      ],
    },
    {
      reason: 'compatibility = "0.3" is gone, with its route and its helpers in the SDK.',
      changes: [
        'export sdk COMPATIBILITY_RULES: removed',
        'export sdk CompatibilityRule: removed',
        'export sdk FormatRule: .when():boolean removed or retyped',
        'export sdk FormatRule: .when(0):Request removed or retyped',
        'export sdk FormatRule: .when(1):IsLegacy removed or retyped',
        'export sdk FormatRule: .when? removed or retyped',
        'export sdk IsLegacy: removed',
        'export sdk PathTraits: .legacySudo.operations:readonlyOperation[] removed or retyped',
        'export sdk PathTraits: .legacySudo.operations? removed or retyped',
        'export sdk PathTraits: .legacySudo.rule:CompatibilityRule removed or retyped',
        'export sdk PathTraits: .legacySudo? removed or retyped',
        'export sdk RequestContext: .isLegacy:IsLegacy removed or retyped',
        'export sdk RequestContext: .isLegacy:undefined removed or retyped',
        'export sdk RequestContext: .isLegacy? removed or retyped',
        'export sdk SystemView: .isLegacy:IsLegacy removed or retyped',
        'export sdk SystemView: .isLegacy? removed or retyped',
        'export sdk coerceFields: (4):IsLegacy removed or retyped',
        'export sdk coerceFields: (4)? removed or retyped',
        'export sdk failedOrBadRequest: removed',
        'export sdk unsetList: removed',
        'route sys/compatibility: removed',
      ],
    },
    {
      reason: 'A warning never changes a status. Warn is the same function without its member.',
      changes: [
        'export sdk EngineType: .warningsKeepStatus:true removed or retyped',
        'export sdk EngineType: .warningsKeepStatus? removed or retyped',
        'export sdk Warn: .():void removed or retyped',
        'export sdk Warn: .(0):string removed or retyped',
        'export sdk Warn: .legacy200():void removed or retyped',
        'export sdk Warn: .legacy200(0):string removed or retyped',
        'export sdk Warn: .legacy200? removed or retyped',
        'export sdk legacy200: removed',
      ],
    },
    {
      reason: 'An engine declares `work` in place of these flags.',
      changes: [
        'export sdk EngineType: .periodicDuringClockHold:true removed or retyped',
        'export sdk EngineType: .periodicDuringClockHold? removed or retyped',
        "export sdk PathTraits: .inDrill:'reject' removed or retyped",
        "export sdk PathTraits: .inDrill:'warn' removed or retyped",
        'export sdk PathTraits: .inDrill? removed or retyped',
        'export sdk TaskType: .rotates:true removed or retyped',
        'export sdk TaskType: .rotates? removed or retyped',
        'export sdk TaskType: .runsDuringClockHold:true removed or retyped',
        'export sdk TaskType: .runsDuringClockHold? removed or retyped',
        'export sdk TaskType: .runsWhileHeld:true removed or retyped',
        'export sdk TaskType: .runsWhileHeld? removed or retyped',
      ],
    },
    {
      reason: 'These names were deprecated, or had no effect.',
      changes: [
        'export sdk DraftContext: removed',
        'export sdk DraftEngine: removed',
        'export sdk DraftHandler: removed',
        'export sdk Draftable: removed',
        'export sdk FairTurns: removed',
        'export sdk OperationDeclaration: .draft:Draftable removed or retyped',
        'export sdk OperationDeclaration: .draft? removed or retyped',
        'export sdk Removal: .blocksRevocation:boolean removed or retyped',
        'export sdk Removal: .blocksRevocation? removed or retyped',
        'export sdk RequestContext: .validUntil():void removed or retyped',
        'export sdk RequestContext: .validUntil(0):number removed or retyped',
        'export sdk TurnsByName: removed',
        'export sdk dataJson: removed',
        'export sdk describeUnscheduledRotation: removed',
        'export sdk signatureTurns: removed',
        'export sdk unscheduledRotationFields: removed',
        'export sdk withJson: removed',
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
    {
      reason: 'A warning never changes a status. Vault does not give these warnings.',
      changes: [
        'http/02-methods-and-bodies.txt:107 status 200 -> 204',
        'kubernetes/40-auth-without-ca.txt:14 status 200 -> 204',
        'ldap/41-auth-rotation-fields.txt:126 status 200 -> 204',
        'password-policies/40-entropy-source.txt:10 status 200 -> 204',
        'policies/40-list-rules.txt:79 status 200 -> 204',
        'read-back/42-aws-engine-updates.txt:96 status 200 -> 204',
        'read-back/50-aws-auth.txt:178 status 200 -> 204',
        'sys-internal/40-routes-and-messages.txt:77 status 200 -> 204',
      ],
    },
    {
      reason: 'compatibility = "0.3" is gone, with its route.',
      changes: ['sys-status/03-introspection.txt:46 body.paths./sys/compatibility removed'],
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
