# Faults that the fast tier must catch: node tools/test/planted/run.mjs [NAME…]
#
#   kind     fix, access, durability, replication, upgrade or restore
#   reverts  for a fix, the commit whose change it undoes, in whole or in part
#   file     a TypeScript source
#   find     text that occurs there exactly once
#   replace  what takes its place when the module is loaded
#   test     the file and the title of a test that fails with it. It must pass when run alone

active-with-stale-mounts:
  kind: fix
  reverts: 6057f3879
  file: libs/core/mounts/src/mount-service.ts
  find: if (this.isReloading) await this.#turns.drain();
  replace: ''
  test:
    file: libs/core/mounts/src/stored-mounts.spec.ts
    name: becomes active only with all mounts

unusable-template-value-drops-rule:
  kind: access
  file: libs/core/policies/src/templates.ts
  find: '[denyAll(), restricting] : [restricting]'
  replace: '[denyAll()] : []'
  test:
    file: apps/server/src/access/template-values.spec.ts
    name: keeps its conditions in created tokens

unrelated-rule-selects-spelling:
  kind: access
  file: libs/core/policies/src/compiled-acl.ts
  find: if (!route?.folded) return
  replace: if (!route?.folded || (!this.#mayBeSpelled && foldName(path) === path)) return
  test:
    file: libs/core/policies/src/folded-names.spec.ts
    name: reads a folder in one spelling, whatever other rules there are

dev-port-opens-early:
  kind: fix
  reverts: 4dd9a2b93
  file: apps/server/src/start-from-flags.ts
  find: |-
    { ...settings, defersListening: true }, runtime);
      const listen = (): Promise<void> => server.get(Listeners).open();
  replace: |-
    settings, runtime);
      const listen = undefined;
  test:
    file: apps/server/src/start-from-flags.spec.ts
    name: keeps its port closed until it is initialized

damaged-search-is-complete:
  kind: fix
  reverts: abeb54d41
  file: libs/core/audit/src/search/log-search.ts
  find: damaged + missed + unread
  replace: unread
  test:
    file: libs/core/audit/src/search/log-search.spec.ts
    name: is incomplete after a damaged line, on the same page or an earlier one

tenant-uses-ancestor-mfa:
  kind: fix
  reverts: 97c6b73a7
  file: libs/core/mfa/src/step-up.ts
  find: return rules.some(({ methodIds, mountTypes })
  replace: return method.isStepUp === true || rules.some(({ methodIds, mountTypes })
  test:
    file: apps/server/src/access/equivalent-routes.spec.ts
    name: reaches the root's step-up MFA provider only by an enforcement

leader-trusts-one-clock:
  kind: fix
  reverts: '916517382'
  file: libs/storage/cluster/src/host/clocks/clock-watch.ts
  find: this.#judge(!this.#awaitsSecondVote(nowMs));
  replace: this.#judge();
  test:
    file: libs/storage/cluster/src/host/clocks/clock-watch.spec.ts
    name: stays if the next one agrees

ready-before-initialization:
  kind: fix
  reverts: e9155712a
  file: apps/server/src/seed/seeder.ts
  find: resuming', { error });
  replace: resuming', { error }); this.#node.isSelfInitializing = false;
  test:
    file: apps/server/src/start-from-flags.spec.ts
    name: stays unready while its self-initialization is interrupted

active-without-audit-device:
  kind: fix
  reverts: a175f2943
  file: libs/core/audit/src/audit-service.ts
  find: if (this.#hasReloadFailed) await this.#reload();
  replace: ''
  test:
    file: libs/core/audit/src/audit-service.spec.ts
    name: does not become active without a device whose reload failed

foreign-files-count-as-data:
  kind: fix
  reverts: 0508703be
  file: libs/storage/cluster/src/host/storage/disk-space.ts
  find: folderBytes(path, (name) => isTable(name) || isWal(name))
  replace: folderBytes(path)
  test:
    file: libs/storage/cluster/src/host/storage/disk-space.spec.ts
    name: counts audit.log in the storage directory as another file

drill-sends-test-webhook:
  kind: fix
  reverts: ad768aa50
  file: libs/core/events/src/webhooks/webhook-service.ts
  find: rejectIfPaused(this.#deps, 'external-call',
  replace: rejectIfPaused({}, 'external-call',
  test:
    file: e2e/replication/site-rules.test.mjs
    name: a drill changes nothing outside until it is resumed

moved-mount-gains-managed-key:
  kind: fix
  reverts: 94bf593ab
  file: libs/core/managed-keys/src/managed-key-service.ts
  find: tuning.allowedManagedKeys?.length
  replace: 'false'
  test:
    file: apps/server/src/access/equivalent-routes.spec.ts
    name: does not give its mount another namespace's managed key ahead of a move

secondary-serves-namespaces:
  kind: access
  file: libs/core/pipeline/src/stages/replication.stage.ts
  find: isServed && namespace.id === ROOT_NAMESPACE.id
  replace: isServed
  test:
    file: libs/core/pipeline/src/stages/replication.stage.spec.ts
    name: serves its own paths only in the root namespace

secondary-ignores-use-limit:
  kind: access
  file: libs/core/pipeline/src/stages/replication.stage.ts
  find: token.numUses !== 0
  replace: 'false'
  test:
    file: libs/core/pipeline/src/stages/replication.stage.spec.ts
    name: rejects a token with a use limit

any-operation-token:
  kind: access
  file: libs/node/src/replication/operation-tokens.ts
  find: equalInConstantTime(known, hash)
  replace: known.length === hash.length
  test:
    file: libs/node/src/replication/operation-tokens.spec.ts
    name: an operation token is stored as a hash, and is valid until it is deleted

stale-read-without-leader:
  kind: access
  file: libs/core/pipeline/src/stages/state.stage.ts
  find: return ha.role === 'active' || ha.leader !== undefined;
  replace: return true;
  test:
    file: libs/core/pipeline/src/standby.spec.ts
    name: gives no old answer while it hears no leader

drill-tokens-outlive-drill:
  kind: access
  file: libs/core/tokens/src/batch-keys.ts
  find: warningOf(this.#deps, 'issuance') !== undefined
  replace: 'false'
  test:
    file: e2e/replication/site-rules.test.mjs
    name: a copy's batch tokens are invalid in production, and those of a drill end with it

revoked-token-is-replayed:
  kind: access
  file: libs/core/tokens/src/token-service.ts
  find: '!entry || this.#revoked?.refuses(text, saltedId, entry.accessor)'
  replace: '!entry'
  test:
    file: libs/core/tokens/src/revoked-tokens.spec.ts
    name: a node on a database rejects a revoked token of format 8 whose rows were put back

log-not-synced:
  kind: durability
  file: libs/storage/cluster/src/disk/integrity/batch-writer.ts
  find: 'sync: true'
  replace: 'sync: false'
  test:
    file: libs/storage/cluster/src/disk/crash.spec.ts
    name: 'has everything: each write of the disk is synced'

staged-state-not-synced:
  kind: durability
  file: libs/storage/cluster/src/disk/staged-state.ts
  find: 'sync: true'
  replace: 'sync: false'
  test:
    file: libs/storage/cluster/src/disk/crash.spec.ts
    name: 'has everything: each write of the disk is synced'

snapshot-file-not-synced:
  kind: durability
  file: libs/node/src/snapshots/local-store.ts
  find: await file.sync();
  replace: ''
  test:
    file: libs/node/src/snapshots/durable-files.spec.ts
    name: an automatic snapshot is synced, renamed, and its directory synced

backup-rename-not-synced:
  kind: durability
  file: libs/node/src/replication/replication-folder.ts
  find: await syncPath(this.#path);
  replace: ''
  test:
    file: libs/node/src/snapshots/durable-files.spec.ts
    name: a secondary's backup is synced, renamed, and its directory synced

lost-vote-goes-unnoticed:
  kind: durability
  file: libs/storage/cluster/src/disk/durable.ts
  find: before.vote === NOBODY || now.vote === before.vote
  replace: 'true'
  test:
    file: libs/storage/cluster/src/disk/durable.spec.ts
    name: has the vote, also where the term is the same

deposed-leader-acknowledges:
  kind: durability
  file: libs/core/pipeline/src/serve/leadership-check.ts
  find: if (hasWritten) this.#deferred
  replace: if (true) this.#deferred
  test:
    file: libs/core/pipeline/src/leadership-check.spec.ts
    name: leaves an answer without a write to the next active node, if the lead was gone

strict-admits-irreversible:
  kind: replication
  file: libs/node/src/replication/write-waits.ts
  find: "effect === 'irreversible' || "
  replace: ''
  test:
    file: libs/node/src/replication/write-waits.spec.ts
    name: strict mode without a secondary rejects writes that would wait, but no withdrawal

unconfirmed-key-is-used:
  kind: replication
  file: libs/node/src/replication/write-waits.ts
  find: if (markers.length === 0) return undefined;
  replace: return undefined;
  test:
    file: libs/node/src/replication/key-markers.spec.ts
    name: is used on no node until a secondary has it

retried-revocation-not-awaited:
  kind: replication
  file: libs/core/pipeline/src/stages/confirm.stage.ts
  find: "declared === 'revocation' || "
  replace: ''
  test:
    file: libs/core/pipeline/src/stages/confirm.stage.spec.ts
    name: does not acknowledge the retry of an unconfirmed removal

old-primary-not-fenced:
  kind: replication
  file: libs/storage/replication/src/fencing.ts
  find: return 'fence';
  replace: return 'ignore';
  test:
    file: libs/storage/replication/src/sim/forks.spec.ts
    name: is fenced before it serves, after nothing else

secondary-accepts-writes:
  kind: replication
  file: libs/node/src/replication/node-replication.ts
  find: '!this.isWritable && !isOwn()'
  replace: 'false'
  test:
    file: libs/node/src/replication/node-replication.spec.ts
    name: a secondary writes only its site-local records

intent-not-replicated:
  kind: replication
  file: libs/core/mounts/src/duties/mount-intents.ts
  find: await effects?.confirm();
  replace: ''
  test:
    file: libs/core/mounts/src/duties/replicated-intents.spec.ts
    name: an intent is admitted, stored and replicated before its effect may begin

leader-accepts-newer-field:
  kind: upgrade
  file: libs/core/pipeline/src/lifecycle.ts
  find: await requireDataFormat(run, context);
  replace: ''
  test:
    file: libs/core/pipeline/src/stages/data-format.stage.spec.ts
    name: the active node rejects a newer field, unless it is empty

downgrade-opens-data:
  kind: upgrade
  file: apps/server/src/storage/raft-store.ts
  find: await checkVersion(storage.path, PROGRAM);
  replace: ''
  test:
    file: e2e/releases/format-gates.test.mjs
    name: does not start on the data of a newer format

new-format-leaves-no-mark:
  kind: upgrade
  file: apps/server/src/storage/raft-store.ts
  find: markDirectory(storage.path, incomingFormat(record))
  replace: Promise.resolve()
  test:
    file: e2e/releases/format-gates.test.mjs
    name: marks a held directory with neither a start nor a rejected restore, but with the finalization

silent-secondary-counts-as-new:
  kind: upgrade
  file: libs/node/src/replication/node-replication.ts
  find: info.format ?? 0
  replace: info.format ?? format
  test:
    file: libs/node/src/replication/node-replication.spec.ts
    name: counts a secondary as older until it reports the format

older-peer-counts-as-newer:
  kind: upgrade
  file: libs/node/src/peer-formats.ts
  find: '{ format: FIRST_DATA_FORMAT }'
  replace: '{ format: DATA_FORMAT }'
  test:
    file: libs/node/src/peer-formats.spec.ts
    name: tells the releases of its peers apart

migration-beside-silent-member:
  kind: upgrade
  file: libs/node/src/upgrade/upgrade-window.ts
  find: ' && this.#silentMembers().length === 0;'
  replace: ;
  test:
    file: libs/node/src/upgrade/upgrade-window.spec.ts
    name: beside a member that is down

old-policy-rules-open-silently:
  kind: upgrade
  file: libs/node/src/upgrade/compatibility-guard.ts
  find: record.previousRelease === 'legacy'
  replace: 'false'
  test:
    file: libs/node/src/upgrade/upgrade-window.spec.ts
    name: is refused for the rules of 0.3, unless the setting or the record says "none"

older-node-joins:
  kind: upgrade
  file: libs/node/src/format-keeper.ts
  find: this.#attempted, MIN_FORMAT
  replace: MIN_FORMAT
  test:
    file: libs/node/src/format-keeper.spec.ts
    name: 'keeps older nodes out after a write that failed: it may still take effect'

newer-snapshot-in-mixed-cluster:
  kind: upgrade
  file: libs/node/src/snapshots/cluster-snapshots.ts
  find: await this.#deps.formats.require('the snapshot', knownFormat(described.Format));
  replace: knownFormat(described.Format);
  test:
    file: e2e/releases/format-gates.test.mjs
    name: restores no snapshot that a member could not read

restore-reuses-encryption-key:
  kind: restore
  file: libs/node/src/service-lifecycle.ts
  find: await rotateRestored(this.#deps.barrier, log);
  replace: ''
  test:
    file: e2e/snapshots/restore-rules.test.mjs
    name: rotates the encryption key, whose count of uses was rolled back

restore-hidden-from-webhooks:
  kind: restore
  file: libs/node/src/snapshots/restoring.ts
  find: await events.invalidateWebhooks();
  replace: return;
  test:
    file: libs/node/src/snapshots/restoring.spec.ts
    name: webhooks are notified of a restore, but not of a promotion or an election

restore-hidden-from-audit:
  kind: restore
  file: libs/node/src/service-lifecycle.ts
  find: await services.audit.recordRestore();
  replace: ;
  test:
    file: e2e/snapshots/restore-rules.test.mjs
    name: makes incident reports incomplete for the period that it rolled back

restore-keeps-timeline:
  kind: restore
  file: libs/node/src/replication/node-replication.ts
  find: encodeJson(restored(set, moment))
  replace: encodeJson(set)
  test:
    file: libs/node/src/replication/node-replication.spec.ts
    name: keeps its role in a restore, and shares no timeline with its secondaries afterwards

restore-loses-wrapped-values:
  kind: restore
  file: libs/node/src/snapshots/site-restore.ts
  find: unreadableCount > 0 && !skipSealCheck
  replace: 'false'
  test:
    file: e2e/snapshots/restore-rules.test.mjs
    name: needs skip_seal_check or the former seal for seal-wrapped values that it cannot decrypt

former-state-keeps-writing:
  kind: restore
  file: libs/node/src/snapshots/state-replacement.ts
  find: this.#node.cutOff();
  replace: ''
  test:
    file: libs/node/src/snapshots/state-replacement.spec.ts
    name: cuts off at once what was made from the former, and starts anew in its turn

record-not-verified:
  kind: durability
  file: libs/storage/cluster/src/disk/present-state.ts
  find: value && checksumOf(key, value) === checksum
  replace: value
  test:
    file: libs/storage/cluster/src/host/integrity/damaged-node.spec.ts
    name: in the key of an overwrite fails that read, and no other

damaged-state-copied:
  kind: durability
  file: libs/storage/cluster/src/disk/state-view.ts
  find: expected && !sameDigest(found, expected)
  replace: 'false'
  test:
    file: libs/storage/cluster/src/host/integrity/damaged-node.spec.ts
    name: in a tombstone brings nothing back, and is not copied

synced-writes-not-missed:
  kind: durability
  file: libs/storage/cluster/src/disk/integrity/control-records.ts
  find: batch < batchMin
  replace: 'false'
  test:
    file: libs/storage/cluster/src/host/integrity/damaged-node.spec.ts
    name: does not start behind what it had synced

move-renames-synced-copies:
  kind: durability
  file: libs/core/sync/src/plan.ts
  find: '...target, ...namedAfter,'
  replace: '...target,'
  test:
    file: apps/server/src/sync/moves.spec.ts
    name: and its copies keep their names, also for new keys, after a restart and when it is set again

move-takes-over-synced-copies:
  kind: access
  file: libs/core/sync/src/follow-move.ts
  find: requireWrite(context, move.from, from.secretName);
  replace: ''
  test:
    file: apps/server/src/sync/moves.spec.ts
    name: a move gives no control over the copies of a secret that is read-only

reference-reads-dynamic-credentials:
  kind: access
  file: apps/cli/src/run/secret-cache.ts
  find: if (!isNamedByUser) throw
  replace: if (false) throw
  test:
    file: apps/cli/src/run/run-program.spec.ts
    name: for a secret's reference to credentials that the user has not named

sync-destroys-foreign-versions:
  kind: durability
  file: libs/plugins/sync/gcp-sm/src/google-store.ts
  find: writer === owner ?
  replace: 'true ?'
  test:
    file: apps/server/src/sync/stores/google.spec.ts
    name: after the annotation d-2 2 destroys only []

write-brings-a-revoked-value-back:
  kind: durability
  file: libs/core/secrets/src/rotation/follow-write.ts
  find: invalid.includes(digest)
  replace: 'false'
  test:
    file: apps/server/src/rotation/schedule.spec.ts
    name: cannot be written back once it is revoked or dismissed, by any route

rotation-skips-the-approval:
  kind: access
  file: libs/core/secrets/src/rotation/rotations.path.ts
  find: return Promise.resolve([write]);
  replace: return [];
  test:
    file: apps/server/src/rotation/settings.spec.ts
    name: takes the approval of the secret's writes once, at set-up

incident-leaves-a-former-value:
  kind: access
  file: libs/core/audit/src/incident/secret-rotation.ts
  find: needsRotation || needsRevocation
  replace: needsRotation
  test:
    file: apps/server/src/rotation/incidents.spec.ts
    name: is not contained while a leaked value that was replaced is in its overlap

incident-contained-beside-a-copy:
  kind: access
  file: libs/core/audit/src/incident/incident-report.ts
  find: type === 'secret' && status === 'exposed'
  replace: type !== '' && status === 'exposed'
  test:
    file: apps/server/src/leaked-value.spec.ts
    name: is not contained until the copies of what it read in kv are replaced
