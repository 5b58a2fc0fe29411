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
  file: libs/features/log-search/src/search/log-search.ts
  find: damaged + missed + unread
  replace: unread
  test:
    file: libs/features/log-search/src/search/log-search.spec.ts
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

copy-revokes-restored-lease:
  kind: restore
  file: libs/core/records/src/pauses/restored-work.ts
  find: 'changesOtherSystems(type) && isRestored(sources, lease)'
  replace: 'false'
  test:
    file: apps/server/src/pauses/restored-copy.spec.ts
    name: 'ends a token, and lets its restored leases wait'

copy-rotates-on-request:
  kind: restore
  file: libs/core/engine-host/src/outside-work.ts
  find: '!intent.onlyCreates &&'
  replace: 'false &&'
  test:
    file: apps/server/src/pauses/restored-copy.spec.ts
    name: 'rejects a change that does not only create, and a lease on what exists'

copy-leases-existing-account:
  kind: restore
  file: libs/core/leases/src/lease-service.ts
  find: 'from.hasCreatedNothing &&'
  replace: 'false &&'
  test:
    file: apps/server/src/pauses/restored-copy.spec.ts
    name: 'rejects a change that does not only create, and a lease on what exists'

copy-runs-new-deletion-task:
  kind: restore
  file: libs/core/mounts/src/duties/mount-tasks.ts
  find: '?.runsInCopy) return true;'
  replace: '?.kind) return true;'
  test:
    file: apps/server/src/pauses/restored-copy.spec.ts
    name: 'runs a task that it has scheduled only if the engine declares it harmless'

copy-taints-mount-with-restored-leases:
  kind: restore
  file: libs/core/mounts/src/mount-service.ts
  find: 'await this.#rejectRemovalInCopy(entry, force);'
  replace: ''
  test:
    file: apps/server/src/pauses/restored-copy.spec.ts
    name: 'keeps mounts and namespaces with restored leases, and they still serve'

copy-deletes-roleset:
  kind: restore
  file: libs/plugins/secrets/gcp/src/account-changes.ts
  find: 'items.length > 0 && gcp.mount'
  replace: 'false && gcp.mount'
  test:
    file: libs/plugins/secrets/gcp/src/removal.spec.ts
    name: "in a copy, creates keys and rolesets, and changes no account of the original's"

copy-deletes-azure-application:
  kind: restore
  file: libs/plugins/secrets/azure/src/replace-role.ts
  find: 'onlyCreates: !before?.persistent'
  replace: 'onlyCreates: true'
  test:
    file: libs/plugins/secrets/azure/src/azure.spec.ts
    name: "in a copy, issues credentials, and changes no application of the original's"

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
    name: 'a node on a database rejects a revoked token whose rows were put back (chosen ID: undefined)'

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
  file: libs/features/sync/src/plan.ts
  find: '...target, ...namedAfter,'
  replace: '...target,'
  test:
    file: apps/server/src/sync/moves.spec.ts
    name: and its copies keep their names, also for new keys, after a restart and when it is set again

move-takes-over-synced-copies:
  kind: access
  file: libs/features/sync/src/follow-move.ts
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
  file: libs/features/kv-rotation/src/follow-write.ts
  find: invalid.includes(digest)
  replace: 'false'
  test:
    file: apps/server/src/rotation/schedule.spec.ts
    name: cannot be written back once it is revoked or dismissed, by any route

rotation-skips-the-approval:
  kind: access
  file: libs/features/kv-rotation/src/rotations.path.ts
  find: return Promise.resolve([write]);
  replace: return [];
  test:
    file: apps/server/src/rotation/settings.spec.ts
    name: takes the approval of the secret's writes once, at set-up

incident-leaves-a-former-value:
  kind: access
  file: libs/features/incidents/src/secret-rotation.ts
  find: needsRotation || needsRevocation
  replace: needsRotation
  test:
    file: apps/server/src/rotation/incidents.spec.ts
    name: is not contained while a leaked value that was replaced is in its overlap

incident-contained-beside-a-copy:
  kind: access
  file: libs/features/incidents/src/incident-report.ts
  find: type === 'secret' && status === 'exposed'
  replace: type !== '' && status === 'exposed'
  test:
    file: apps/server/src/leaked-value.spec.ts
    name: is not contained until the copies of what it read in kv are replaced

agent-file-readable-by-all:
  kind: fix
  file: libs/clients/agent/src/files/write-file.ts
  find: PRIVATE_MODE = 0o600
  replace: PRIVATE_MODE = 0o644
  test:
    file: libs/clients/agent/src/files/write-file.spec.ts
    name: has the mode that it is given, or keeps its own

marked-snapshot-deleted-unread:
  kind: fix
  file: libs/node/src/snapshots/snapshot-scheduler.ts
  find: if (await isIntact(await store.read(name), verify))
  replace: if (false)
  test:
    file: libs/node/src/snapshots/snapshot-scheduler.spec.ts
    name: is kept if it was verified while the storage rejected writes

stream-read-past-its-limit:
  kind: fix
  file: libs/base/kernel/src/text/read-limited.ts
  find: Math.min(left, CHUNK_BYTES)
  replace: CHUNK_BYTES
  test:
    file: libs/base/kernel/src/text/read-limited.spec.ts
    name: takes no more than one byte past the limit from a descriptor

deep-nesting-accepted:
  kind: fix
  file: libs/base/kernel/src/text/nesting.ts
  find: return level.length > 0;
  replace: return false;
  test:
    file: libs/formats/secret-files/src/import-file.spec.ts
    name: rejects 2000 levels of nesting

cleanup-skips-expired-tokens:
  kind: access
  file: libs/core/tokens/src/token-service.ts
  find: "sourceIndex: this.#sourceIndex,\n      storedToken: (saltedId) => this.#unrevoked(saltedId),"
  replace: "sourceIndex: this.#sourceIndex,\n      storedToken: (saltedId) => this.#stored(saltedId),"
  test:
    file: apps/server/src/clock-hold.spec.ts
    name: 'withdraws the access of users whose tokens only appear expired'

removal-skips-expired-tokens:
  kind: access
  file: libs/core/tokens/src/token-service.ts
  find: 'hasExpired(entry.expiresMs, trustedMs(this.#deps.clock))'
  replace: 'this.#ended(entry)'
  test:
    file: apps/server/src/clock-hold.spec.ts
    name: 'withdraws the access of users whose tokens only appear expired'

temporary-access-skips-expired-tokens:
  kind: access
  file: libs/core/tokens/src/token-service.ts
  find: "storedToken: (saltedId) => this.#unrevoked(saltedId),\n      isWithdrawn"
  replace: "storedToken: (saltedId) => this.#stored(saltedId),\n      isWithdrawn"
  test:
    file: libs/core/tokens/src/temporary-access.spec.ts
    name: 'revokes the temporary access of a former member, although the token appears expired'

withdrawal-reads-unrelated-tokens:
  kind: access
  file: libs/core/tokens/src/withdrawals/source-index.ts
  find: 'isComplete && sourceId !== undefined'
  replace: 'false'
  test:
    file: apps/server/src/withdrawn-access.spec.ts
    name: 'reads no token of another role'

source-index-lacks-older-tokens:
  kind: access
  file: libs/core/scheduler/src/index-backfill.ts
  find: 'namespaces().within(ROOT_NAMESPACE)'
  replace: '[]'
  test:
    file: apps/server/src/withdrawn-access.spec.ts
    name: 'finds the tokens of the previous release, during the upgrade and after it'

replaced-password-renews:
  kind: access
  file: libs/plugins/auth/userpass/src/userpass.engine.ts
  find: 'requireCurrentPassword(user, login);'
  replace: ''
  test:
    file: apps/server/src/withdrawn-access.spec.ts
    name: 'is refused once users/NAME has replaced the password'

same-password-counts-as-replaced:
  kind: access
  file: libs/plugins/auth/userpass/src/users.path.ts
  find: 'await isSamePassword(sent, before, context)'
  replace: 'false'
  test:
    file: apps/server/src/withdrawn-access.spec.ts
    name: 'is refused once users/NAME has replaced the password'

replaced-role-id-renews:
  kind: access
  file: libs/plugins/auth/approle/src/approle.engine.ts
  find: 'login.role_id === roleIdDigest(role)'
  replace: 'true'
  test:
    file: apps/server/src/withdrawn-access.spec.ts
    name: 'is refused once the role ID is replaced'

destroyed-secret-id-renews:
  kind: access
  file: libs/plugins/auth/approle/src/approle.ts
  find: 'destroyedSecretIds.put(view, secretId.accessor, { destroyedMs, untilMs });'
  replace: ''
  test:
    file: apps/server/src/withdrawn-access.spec.ts
    name: 'is refused once the secret ID is destroyed by secret_id_accessor'

merge-drops-deny:
  kind: access
  file: libs/core/identity/src/merge-restrictions.ts
  find: 'for (const policy of droppedPolicies)'
  replace: 'for (const policy of [])'
  test:
    file: apps/server/src/withdrawn-access.spec.ts
    name: 'is refused until the target has a deny of the source'

merge-drops-restricting-metadata:
  kind: access
  file: libs/core/identity/src/merge-restrictions.ts
  find: 'templateKeys.includes(changed)'
  replace: 'false'
  test:
    file: apps/server/src/withdrawn-access.spec.ts
    name: 'is refused until the target has the metadata that a restriction depends on'

unblocked-login-counts-as-removed:
  kind: access
  file: libs/features/incidents/src/offboarding/removal.ts
  find: "row?.status === 'removed'"
  replace: 'false'
  test:
    file: apps/server/src/offboarding.spec.ts
    name: 'is not reported as removed while the caller may not disable entities'

fingerprint-fits-another-entity:
  kind: access
  file: libs/features/incidents/src/offboarding/person.ts
  find: '!entity?.isCreatedForAlias'
  replace: '!entity'
  test:
    file: apps/server/src/offboarding.spec.ts
    name: "loses the fingerprint when another entity's alias is added"

temporary-access-needs-sudo-from-above:
  kind: access
  file: libs/core/tokens/src/engine/create.path.ts
  find: 'if (role?.temporaryAccessGroup) requireListedPolicies(role);'
  replace: 'if (false) {}'
  test:
    file: apps/cli/src/access/ancestor-login.spec.ts
    name: 'lets no such login choose its policies'

temporary-access-lifts-root-deny:
  kind: access
  file: libs/core/tokens/src/engine/create.path.ts
  find: 'token.temporaryGroupId ? coreContext(context).decision : undefined'
  replace: 'undefined'
  test:
    file: apps/cli/src/access/ancestor-login.spec.ts
    name: "gives a login at the root temporary access in a namespace, within the root's restrictions"

lease-renews-without-right:
  kind: access
  file: libs/core/leases/src/lease-service.ts
  find: if (right.status === 'denied')
  replace: if (right.status === 'denied') return request; else if (false)
  test:
    file: apps/server/src/lease-rights.spec.ts
    name: needs the right of a service token, on every route and for every caller

lease-renews-past-new-approval:
  kind: access
  file: libs/core/authorizer/src/lease-grant.ts
  find: lacksMfa || lacksApproval ? undefined
  replace: lacksMfa ? undefined
  test:
    file: apps/server/src/lease-rights.spec.ts
    name: needs an approval or MFA only if its request has had none

lease-issued-after-right-ended:
  kind: access
  file: libs/core/pipeline/src/serve/complete-response.ts
  find: const { decision } = await reauthorize(run, transaction);
  replace: const { decision } = run;
  test:
    file: apps/server/src/lease-rights.spec.ts
    name: issues no lease if the right ends while the credential is created

removed-member-keeps-leases:
  kind: access
  file: libs/formats/projects/src/member-leases.ts
  find: const ofOthers = await revokeUnauthorizedLeases(send, scope);
  replace: const ofOthers = [];
  test:
    file: apps/cli/src/project/project-leases.spec.ts
    name: lets an owner remove a member with their leases, and leave with their own

project-plan-keeps-leases:
  kind: access
  file: libs/formats/projects/src/apply-plan.ts
  find: if (isEmpty(next)) return (await revokeLeases(send, next, onWritten)).written;
  replace: if (isEmpty(next)) return next.written;
  test:
    file: apps/cli/src/project/project-leases.spec.ts
    name: revokes the leases of a repository that is disconnected

withdrawal-reads-all-leases:
  kind: fix
  file: libs/core/tokens/src/withdrawals/withdrawal-cleanup.ts
  find: if (namesHolders &&
  replace: if (false &&
  test:
    file: apps/server/src/lease-rights.spec.ts
    name: finds the leases of 0.7.0, and then reads none of other holders

full-disk-rejects-rotations:
  kind: fix
  file: libs/node/src/limits/disk-reserve.ts
  find: if (writer.effect === 'irreversible' && !addsToken) return true;
  replace: ''
  test:
    file: apps/server/src/disk-reserve.spec.ts
    name: is rationed if it can be repeated without end

owner-appoints-alone:
  kind: access
  file: libs/formats/projects/src/policies.ts
  find: "isGivenWithApproval(project, role) ? [approval(project, ['update'])] : []"
  replace: '[]'
  test:
    file: apps/cli/src/project/second-person.spec.ts
    name: gives nobody the role approver alone, by the command or the API

owner-appoints-developer-alone:
  kind: access
  file: libs/formats/projects/src/policies.ts
  find: "['developer', 'approver',"
  replace: "['approver',"
  test:
    file: apps/cli/src/project/second-person.spec.ts
    name: who is an approver too cannot make a second login a developer

removal-of-member-waits:
  kind: fix
  file: libs/core/policies/src/project-grants.ts
  find: gaining.length === 0 && grant.effect === 'conditional'
  replace: 'false'
  test:
    file: apps/cli/src/project/second-person.spec.ts
    name: removes members at once, and no approval that was given earlier brings them back

owner-appoints-through-subgroup:
  kind: access
  file: libs/core/identity/src/group/member-changes.ts
  find: return [group, ...above]
  replace: return [group]
  test:
    file: apps/cli/src/project/second-person.spec.ts
    name: waits to fill a role whose group has a role that needs approval

protected-environment-shared-unprotected:
  kind: access
  file: libs/formats/projects/src/shared-paths.ts
  find: await checkUnprotectedShares(send, project, found);
  replace: ''
  test:
    file: apps/cli/src/project/second-person.spec.ts
    name: gets secret/shop/prod shared only into a protected environment

approver-reads-production:
  kind: access
  file: libs/formats/projects/src/policies.ts
  find: '!isProtected || isReader;'
  replace: "!isProtected || isReader || role === 'approver';"
  test:
    file: apps/cli/src/project/second-person.spec.ts
    name: reads no protected value, also not by a reference or a promotion

review-shows-stored-values:
  kind: access
  file: libs/core/wrapping/src/review-changes.ts
  find: withSentValues(keys, preview.sentValues)
  replace: withSentValues(keys, effect.after)
  test:
    file: apps/cli/src/project/second-person.spec.ts
    name: sees the values that a request sends, and no stored one

former-owner-appoints-alone:
  kind: upgrade
  file: libs/core/policies/src/project-grants.ts
  find: withApprovedAppointments(project, grants)
  replace: grants
  test:
    file: apps/cli/src/project/second-person.spec.ts
    name: holds the appointments in a project of 0.7.0, and names its approvers until it is updated

former-approvers-read-production:
  kind: upgrade
  file: libs/formats/projects/src/protection-gaps.ts
  find: "role === 'approver' ? unprotected(project) : project"
  replace: project
  test:
    file: apps/server/src/upgrade/protect-projects.spec.ts
    name: ends the approvers' access to production once, and keeps an older client from giving it back

former-client-reopens-project:
  kind: upgrade
  file: libs/formats/projects/src/settings.ts
  find: if (!project || project.state) return stored;
  replace: if (project) return stored;
  test:
    file: apps/server/src/upgrade/protect-projects.spec.ts
    name: ends the approvers' access to production once, and keeps an older client from giving it back

formerly-destroyed-secret-id-renews:
  kind: upgrade
  file: libs/plugins/auth/approle/src/approle.engine.ts
  find: role.secretIdNumUses === 0 && role.secretIdTtlSeconds === 0
  replace: 'false'
  test:
    file: libs/plugins/auth/approle/src/approle.spec.ts
    name: renews no login of 0.7.0 whose secret ID is gone, unless the role lets it end by itself

owner-without-right-keeps-sending:
  kind: access
  file: libs/core/policies/src/owners/owner-pauses.ts
  find: (await departureOf(identity, owner)) ?? rights.lossOf(object)
  replace: departureOf(identity, owner)
  test:
    file: apps/server/src/sync/owner-pause.spec.ts
    name: gets no new value after a lost policy, until it is taken over

association-without-right-keeps-sending:
  kind: access
  file: libs/core/policies/src/owners/owner-pauses.ts
  find: 'return isUncovered ? rights.lossOf(object) : undefined;'
  replace: return undefined;
  test:
    file: apps/server/src/sync/owner-pause.spec.ts
    name: gets no value of a secret that neither its owner nor the association's may read

host-compared-as-written:
  kind: fix
  file: libs/sdk/sdk/src/fields/host-names.ts
  find: "const relative = asciiLowerCase(name).replace(/\\.$/, '');"
  replace: 'const relative = name;'
  test:
    file: libs/core/policies/src/parameters.spec.ts
    name: 'a rule that allows the host *.a.test allows only what is the same'

url-scheme-keeps-case:
  kind: fix
  file: libs/sdk/sdk/src/fields/host-names.ts
  find: "asciiLowerCase(parts.scheme ?? '')"
  replace: "parts.scheme ?? ''"
  test:
    file: libs/core/policies/src/parameters.spec.ts
    name: 'a rule that allows the url https://*.a.test/team/* allows only what is the same'

denied-url-not-resolved:
  kind: fix
  file: libs/core/policies/src/name-matching.ts
  find: 'if (!url?.host) return [];'
  replace: 'if (!url || url.host) return [];'
  test:
    file: libs/core/policies/src/parameters.spec.ts
    name: 'a rule that denies the url https://a.test/admin denies each spelling of it'

wildcard-passes-denied-host:
  kind: fix
  file: libs/core/policies/src/name-matching.ts
  find: 'overlap(ownLabel, deniedLabel) &&'
  replace: 'false &&'
  test:
    file: apps/server/src/access/parameter-rules.spec.ts
    name: 'gets no certificate through a wildcard'

url-pattern-spans-host-and-path:
  kind: fix
  file: libs/core/policies/src/parameter-value.ts
  find: "if (declared.spelling !== 'url') return true;"
  replace: 'if (declared.spelling) return true;'
  test:
    file: libs/core/policies/src/parameters.spec.ts
    name: 'a rule that allows the url https://*.a.test/team/* allows only what is the same'

rule-misses-related-field:
  kind: fix
  file: libs/core/policies/src/parameters.ts
  find: 'return relatedFault(permission, sent, effort);'
  replace: 'return undefined;'
  test:
    file: apps/server/src/access/parameter-rules.spec.ts
    name: 'not_after obeys denied_parameters = { ttl = [] }'

rule-misses-csr:
  kind: fix
  file: libs/plugins/secrets/pki/src/names/csr-parameters.ts
  find: "context.authorizeImplied?.({ source: 'the CSR', fields, values });"
  replace: ''
  test:
    file: apps/server/src/access/parameter-rules.spec.ts
    name: 'gets no certificate through a verbatim SAN'

rule-misses-default-principal:
  kind: fix
  file: libs/plugins/secrets/ssh/src/terms.ts
  find: "return principals.length > 0 ? principals : ['*'];"
  replace: 'return [];'
  test:
    file: apps/server/src/access/parameter-rules.spec.ts
    name: 'obeys denied_parameters = { valid_principals = ["root"] } on issue/ca with {"key_type":"ed25519"}'

quota-update-drops-path:
  kind: fix
  file: libs/core/quotas/src/quota-places.ts
  find: 'if (!before || !this.keepsPath(request, sent.path, before))'
  replace: 'if (!before || request)'
  test:
    file: libs/core/quotas/src/rate-limit.path.spec.ts
    name: 'keeps its path, role and settings when a write only changes the rate'

write-drops-bound-issuer:
  kind: fix
  file: libs/plugins/auth/jwt/src/config.path.ts
  find: 'if (!isSameProvider) return sent;'
  replace: 'if (stored) return sent;'
  test:
    file: apps/server/src/write-warnings.spec.ts
    name: 'is kept until a write clears it: auth/jwt/config'

misspelt-setting-succeeds:
  kind: fix
  file: libs/sdk/sdk/src/paths/ignored-protections.ts
  find: 'if (meant !== undefined && !isZeroValue(data[name])) {'
  replace: 'if (false) {'
  test:
    file: apps/server/src/access/ignored-protections.spec.ts
    name: 'is rejected: POST auth/userpass/users/carl with {"pasword":"new","token_ttl":"1h"}'

unknown-write-succeeds:
  kind: fix
  file: libs/sdk/sdk/src/paths/ignored-protections.ts
  find: 'if (hasKnown || settings.length === 0) return [];'
  replace: 'if (settings) return [];'
  test:
    file: apps/server/src/access/ignored-protections.spec.ts
    name: 'is rejected: POST transit/keys/misspelt with {"algorithm":"rsa-4096"}'

switch-without-login:
  kind: fix
  file: libs/plugins/shared/schedule/src/static-password.ts
  find: if (reason !== undefined) throw
  replace: if (reason === '') throw
  test:
    file: libs/plugins/secrets/database/src/served-password.spec.ts
    name: is not served by a scheduled rotation, in either direction

retried-rotation-switches-again:
  kind: fix
  file: libs/plugins/shared/schedule/src/manual-rotation.ts
  find: const RETRY_WINDOW_MS = 60_000;
  replace: const RETRY_WINDOW_MS = 0;
  test:
    file: libs/plugins/secrets/database/src/served-password.spec.ts
    name: keeps both credentials, and says so in its body

incident-sends-plain-rotation:
  kind: fix
  file: libs/features/incidents/src/role-rotation.ts
  find: '{ revoke_former: true }'
  replace: '{}'
  test:
    file: apps/server/src/incident-static-roles.spec.ts
    name: ends both passwords just after a switch, although the idle user cannot log in

incident-blocked-by-rolling-upgrade:
  kind: upgrade
  file: libs/core/pipeline/src/lifecycle.ts
  find: run.isSubrequest = true;
  replace: ''
  test:
    file: apps/server/src/incident-static-roles.spec.ts
    name: rotates during a rolling upgrade, when an older node might ignore the field in a request

grace-period-outlasts-leak:
  kind: fix
  file: libs/plugins/shared/ldap-client/src/active-directory.ts
  find: await directory.setPassword(dn, password, 'ad');
  replace: ;
  test:
    file: libs/plugins/secrets/ldap/src/grace-period.spec.ts
    name: outlasts a rotation, but not revoke_former

grace-period-outlasts-check-out:
  kind: fix
  file: libs/plugins/secrets/ldap/src/account-password.ts
  find: if (schema === 'ad') await
  replace: if (schema === 'racf') await
  test:
    file: libs/plugins/secrets/ldap/src/grace-period.spec.ts
    name: ends with a check-out

grace-period-outlasts-rotate-root:
  kind: fix
  file: libs/plugins/shared/ldap-client/src/bind-password.ts
  find: (await directory.actualSchema(schema)) !== 'ad'
  replace: 'true'
  test:
    file: libs/plugins/secrets/ldap/src/grace-period.spec.ts
    name: ends with rotate-root

secondary-password-stays:
  kind: fix
  file: libs/plugins/secrets/database/src/mysql/remaining-logins.ts
  find: if (!(await hasDualPasswords(session))) return false;
  replace: if (await hasDualPasswords(session)) return false;
  test:
    file: libs/plugins/secrets/database/src/mysql/remaining-logins.spec.ts
    name: is discarded at a take-over and after a leak, and stays where the statements retain it

definer-keeps-login:
  kind: fix
  file: libs/plugins/secrets/database/src/mysql/mysql.driver.ts
  find: 'await lockOut(session, { name, statements: chosen });'
  replace: '[];'
  test:
    file: libs/plugins/secrets/database/src/mysql/remaining-logins.spec.ts
    name: locks an account that cannot be dropped, and revokes its privileges

schema-owner-keeps-login:
  kind: fix
  file: libs/plugins/secrets/database/src/mssql/mssql.driver.ts
  find: session.run(this.#principals.lockOut(name))
  replace: Promise.resolve()
  test:
    file: libs/plugins/secrets/database/src/mssql/lock-out.spec.ts
    name: 'locks out a user who cannot be dropped (contained: false)'

rotation-revokes-beside-a-copy:
  kind: durability
  file: libs/features/kv-rotation/src/revoker.ts
  find: if (found.copies.length > 0) {
  replace: if (false) {
  test:
    file: apps/server/src/rotation/copies.spec.ts
    name: is found although no version of the secret has the value any more

rotation-revokes-after-an-incomplete-search:
  kind: durability
  file: libs/features/kv-rotation/src/revoker.ts
  find: if (found.gap !== undefined) throw
  replace: if (false) throw
  test:
    file: apps/server/src/rotation/copies.spec.ts
    name: revokes nothing while it cannot finish, and says so

rotation-names-a-hidden-copy:
  kind: access
  file: libs/features/kv-rotation/src/status.ts
  find: "!mayRequest(caller, { namespace, path, operation: 'read' })"
  replace: 'false'
  test:
    file: apps/server/src/rotation/copies.spec.ts
    name: is named only to those who may read it, and stops a request that has no force

rotated-key-is-promoted:
  kind: durability
  file: libs/features/kv-rotation/src/rotated-keys.path.ts
  find: rotation && !rotation.isUnset
  replace: 'false'
  test:
    file: apps/cli/src/commands/kv/values/kv-values.spec.ts
    name: rejects a rotated key, also for a caller who may not read the rotation

rotated-secret-is-destroyed:
  kind: durability
  file: libs/features/kv-rotation/src/follow-write.ts
  find: '!current && !rotation.isUnset'
  replace: 'false'
  test:
    file: apps/server/src/rotation/copies.spec.ts
    name: is not destroyed, by any route, until its rotation is unset

incident-misses-a-role:
  kind: access
  file: libs/features/incidents/src/copies/holders.ts
  find: 'const kind of roles'
  replace: 'const kind of []'
  test:
    file: apps/server/src/leaked-value.spec.ts
    name: is not contained while a role, a pending write or another object holds it

incident-misses-a-pending-write:
  kind: access
  file: libs/features/incidents/src/copies/holders.ts
  find: 'if (!isSearch)'
  replace: "if (holder.kind !== 'pending-write')"
  test:
    file: apps/server/src/leaked-value.spec.ts
    name: is not contained while a role, a pending write or another object holds it

search-tests-many-guesses:
  kind: access
  file: libs/features/incidents/src/copies/guess-limits.ts
  find: long.length > CREDENTIALS_PER_SEARCH
  replace: 'false'
  test:
    file: apps/server/src/leaked-value.spec.ts
    name: confirms none of many guesses in one request, be they pasted or in a secret that a token read

searches-have-no-hourly-limit:
  kind: access
  file: libs/features/incidents/src/copies/hourly-budget.ts
  find: 'view.putJson(key, [...after]);'
  replace: ''
  test:
    file: apps/server/src/rotation/guess-limits.spec.ts
    name: 'allows 30 different searches an hour, also across a restart'

short-guess-is-confirmed:
  kind: access
  file: libs/features/incidents/src/copies/guess-limits.ts
  find: 'admitted: new Set(long)'
  replace: 'admitted: guesses'
  test:
    file: apps/server/src/leaked-value.spec.ts
    name: may be short where the caller may read, and elsewhere is not compared

responder-misses-a-buried-copy:
  kind: access
  file: libs/formats/byte-tools/src/unguessable-matches.ts
  find: ' || isKeyAmongWords(form, index, value)'
  replace: ''
  test:
    file: apps/server/src/leaked-value.spec.ts
    name: 'finds a generated key within a longer word'

export-shows-unknown-literals:
  kind: fix
  file: libs/clients/import/src/export/secrets/sql.ts
  find: "if (type === 'quoted') return place === 'statement' &&"
  replace: "if (type === 'quoted') return place !== 'statement' ||"
  test:
    file: apps/cli/src/commands/operator/export.spec.ts
    name: 'writes no secret'

export-shows-unknown-attributes:
  kind: fix
  file: libs/clients/import/src/export/secrets/ldif.ts
  find: 'HARMLESS_ATTRIBUTES.has(attribute.toLowerCase())'
  replace: '!/password|pwd/i.test(attribute)'
  test:
    file: apps/cli/src/commands/operator/export.spec.ts
    name: 'writes no secret'

export-shows-free-form-maps:
  kind: fix
  file: libs/clients/import/src/export/secrets/fields.ts
  find: 'if (isInFreeFormMap(names) && !hasHarmlessKey(names)) return wholeText;'
  replace: ''
  test:
    file: libs/clients/import/src/export/secrets/hide-secrets.spec.ts
    name: 'shows only known keys of a free-form map'

export-hides-part-of-policy:
  kind: fix
  file: libs/clients/import/src/export/secrets/hide-secrets.ts
  find: 'if (isPolicy(names)) return value;'
  replace: ''
  test:
    file: apps/cli/src/commands/operator/export.spec.ts
    name: 'writes a policy as it is'

export-hash-ignores-value:
  kind: fix
  file: libs/clients/import/src/export/secrets/hide-secrets.ts
  find: '[path, names, secret]'
  replace: '[path, names]'
  test:
    file: libs/clients/import/src/export/secrets/hide-secrets.spec.ts
    name: 'depends on the value and the key'

export-key-shared-by-namespaces:
  kind: fix
  file: libs/core/system/src/export-key.path.ts
  find: '`export/${request.namespace.id}`'
  replace: "'export'"
  test:
    file: apps/cli/src/commands/operator/export.spec.ts
    name: 'has another hash in another object, and in another namespace'

terraform-imports-hidden-values:
  kind: fix
  file: libs/clients/import/src/export/terraform-files.ts
  find: 'object.hasHiddenValues ? []'
  replace: 'false ? []'
  test:
    file: apps/cli/src/commands/operator/export.spec.ts
    name: 'writes import blocks, and names what has none'

credential-word-only-at-end:
  kind: fix
  file: libs/formats/byte-tools/src/credential-names.ts
  find: 'words.findLast('
  replace: 'words.slice(-1).findLast('
  test:
    file: apps/cli/src/commands/kv/leaks/value-lines.spec.ts
    name: 'of ordinary words is found under the key DB_PASSWORD_PROD'

short-passwords-not-searched:
  kind: fix
  file: apps/cli/src/commands/kv/leaks/searched-values.ts
  find: 'if (word === undefined) return false;'
  replace: 'return false;'
  test:
    file: apps/cli/src/commands/kv/leaks/value-lines.spec.ts
    name: 'is not found within a word'

doubled-dollar-hides-leak:
  kind: fix
  file: apps/cli/src/commands/kv/leaks/spellings.ts
  find: '(signs) => signs.charAt(0)'
  replace: '(signs) => signs'
  test:
    file: apps/cli/src/commands/kv/leaks/value-lines.spec.ts
    name: 'is found in HCL, and where YAML folds it'

xml-entity-hides-leak:
  kind: fix
  file: libs/formats/byte-tools/src/text-forms.ts
  find: 'XML_ENTITIES[name] ?? '
  replace: ''
  test:
    file: apps/cli/src/commands/kv/leaks/value-lines.spec.ts
    name: 'is found in JSON in XML'

former-versions-not-compared:
  kind: fix
  file: apps/cli/src/commands/kv/leaks/readable-secrets.ts
  find: 'await this.#readFormerVersions(mount, path, version);'
  replace: ''
  test:
    file: apps/cli/src/commands/kv/leaks/check-leaks.spec.ts
    name: 'are compared without the right to read metadata'

date-format-is-a-leak:
  kind: fix
  file: libs/formats/byte-tools/src/secret-values.ts
  find: ' || isFormat(text)'
  replace: ''
  test:
    file: apps/cli/src/commands/kv/leaks/value-lines.spec.ts
    name: 'the setting YYYY-MM-DDTHH:mm:ssZ is not searched for'

leak-check-reads-whole-pipe:
  kind: fix
  file: apps/cli/src/commands/kv/leaks/checked-files.ts
  find: 'const FILE_BYTES_MAX = FILE_MIB_MAX * 1024 * 1024;'
  replace: 'const FILE_BYTES_MAX = 2 * FILE_MIB_MAX * 1024 * 1024;'
  test:
    file: apps/cli/src/commands/kv/leaks/check-leaks.spec.ts
    name: 'results from a named pipe, which is read no further than the limit (needs Linux: /dev/zero)'

tallies-use-disk-reserve:
  kind: fix
  file: libs/features/usage/src/tally-records.ts
  find: '!barrier.spaceShortage?.(bytes)'
  replace: 'true'
  test:
    file: apps/server/src/usage/limits.spec.ts
    name: gives the tallies none of its reserve in data format 9, and the reports name the gap

tallies-ignore-quota-share:
  kind: fix
  file: libs/features/usage/src/tally-records.ts
  find: Math.min(TALLY_BYTES_MAX, roomBytes / 2)
  replace: TALLY_BYTES_MAX
  test:
    file: apps/server/src/usage/limits.spec.ts
    name: gives the tallies of all its namespaces a twentieth, and all of its limit to writes

old-tallies-use-up-quota:
  kind: upgrade
  file: libs/core/quotas/src/tenant/usage.ts
  find: if (isTallyRecord(key))
  replace: if (isRecordOf(key, TALLY_SEGMENTS))
  test:
    file: apps/server/src/usage/limits.spec.ts
    name: is not used up by the tallies of data format 8, which stay in the reports

evicted-rows-leave-no-gap:
  kind: fix
  file: libs/features/usage/src/compaction.ts
  find: this.#losses.add(subject, row.lastMs);
  replace: ''
  test:
    file: apps/server/src/usage/limits.spec.ts
    name: makes nothing look unused after a flood, and costs other policies and secrets no coverage

tally-segments-before-format-9:
  kind: upgrade
  file: libs/core/records/src/feature-formats.ts
  find: 'tallySegments: 9'
  replace: 'tallySegments: 8'
  test:
    file: apps/server/src/usage/limits.spec.ts
    name: writes only what 0.7.0 reads until the data format is raised, and then adds to it

tallies-fill-record-cache:
  kind: fix
  file: libs/encryption/barrier/src/value-cache.ts
  find: if (this.#isUncached?.(key)) return;
  replace: ''
  test:
    file: apps/server/src/usage/limits.spec.ts
    name: keeps the tallies out of the record cache

client-counts-use-disk-reserve:
  kind: fix
  file: libs/core/activity/src/activity-service.ts
  find: if (backend.spaceShortage?.(BATCH_BYTES)) return false;
  replace: ''
  test:
    file: apps/server/src/usage/limits.spec.ts
    name: stores no last uses and no clients in the reserve, and stores them once there is room

proposal-from-two-seconds:
  kind: fix
  file: libs/features/access-review/src/usage/observation.ts
  find: const DAYS_MIN = 30;
  replace: const DAYS_MIN = 0;
  test:
    file: apps/server/src/usage/coverage.spec.ts
    name: keeps every rule until it was observed for 30 days, or for the period that is asked for

crash-blocks-proposals:
  kind: fix
  file: libs/features/access-review/src/usage/observation.ts
  find: observed.coveredMs >= neededMs
  replace: coverage.complete
  test:
    file: apps/server/src/usage/coverage.spec.ts
    name: proposes from the time that is covered, though a crash has lost a minute

lease-of-former-project-stays:
  kind: access
  file: libs/formats/projects/src/leases.ts
  find: 'revokeEach(send, scope, { policy_prefix: POLICY_PREFIX });'
  replace: 'revokeEach(send, scope, { policy_prefix: settingsName(scope.projectName) });'
  test:
    file: apps/cli/src/project/project-leases.spec.ts
    name: revokes a lease that the member got in a former project with the same credentials

leaving-owner-keeps-earlier-lease:
  kind: access
  file: libs/core/leases/src/unauthorized-leases.ts
  find: if (!isInScope && leavingEntityId === undefined) continue;
  replace: if (!isInScope) continue;
  test:
    file: apps/cli/src/project/project-leases.spec.ts
    name: lets an owner leave with the lease that they got as a developer

destroyed-secret-id-forgotten-early:
  kind: access
  file: libs/plugins/auth/approle/src/approle.ts
  find: Math.max(this.mount.system.maxLeaseTtlSeconds(), DESTROYED_KEPT_SECONDS_MIN)
  replace: this.mount.system.maxLeaseTtlSeconds()
  test:
    file: libs/plugins/auth/approle/src/approle.spec.ts
    name: remembers a destroyed secret ID whose tokens are older than a lower maximum TTL

expiring-owner-is-not-told:
  kind: access
  file: libs/core/policies/src/owners/owner-pauses.ts
  find: if (endsWithToken(owner) && owner.origin.expiresMs > 0)
  replace: if (false)
  test:
    file: apps/server/src/sync/owner-pause.spec.ts
    name: tells a token without an entity that it will be paused when that token ends

rotation-keeps-the-user-after-a-failed-revocation:
  kind: durability
  file: libs/plugins/shared/schedule/src/static-password.ts
  find: if (!role?.alternation || role.nextPassword !== undefined) return;
  replace: if (!role?.alternation || role.nextPassword === undefined) return;
  test:
    file: libs/plugins/secrets/database/src/served-password.spec.ts
    name: leaves a scheduled rotation alternating after its retry was rejected

responder-vouches-for-own-guesses:
  kind: access
  file: libs/features/incidents/src/copies/caller-sight.ts
  find: createdBy?.client_id === entityId
  replace: 'false'
  test:
    file: apps/server/src/leaked-value.spec.ts
    name: takes for guesses what the responder wrote with another token

writer-guesses-through-a-rotation-of-root:
  kind: access
  file: libs/features/incidents/src/copies/guess-limits.ts
  find: isFromEndpoint && isRoot
  replace: isRoot
  test:
    file: apps/server/src/rotation/copies.spec.ts
    name: limits the long guesses that a writer puts under a rotated key, whoever owns it

rotation-counts-no-short-guesses:
  kind: access
  file: libs/features/incidents/src/copies/current-copies.ts
  find: limitOfRotated(query, values)
  replace: limitOfRotated(query, values.filter(isLong))
  test:
    file: apps/server/src/rotation/copies.spec.ts
    name: limits the short guesses that a writer puts under a rotated key, whoever owns it

rotated-key-is-promoted-across-namespaces:
  kind: durability
  file: apps/cli/src/commands/kv/values/promote.ts
  find: of possibleNamespaces(at.mount)
  replace: of ['']
  test:
    file: apps/cli/src/commands/kv/values/kv-values.spec.ts
    name: rejects a rotated key whose path begins with a namespace

export-shows-the-password-of-an-email-user:
  kind: access
  file: libs/clients/import/src/export/secrets/addresses.ts
  find: '[^\s"/:]{0,256}:)'
  replace: '[^\s"/:@]{0,256}:)'
  test:
    file: libs/clients/import/src/export/secrets/hide-secrets.spec.ts
    name: hides the secret in the url "ldaps://svc@corp.example:hunter22@dc1"

export-shows-an-argument-after-a-name:
  kind: access
  file: libs/clients/import/src/export/secrets/sql.ts
  find: this.#listPlace === 'name' && hasExpressions
  replace: 'false'
  test:
    file: libs/clients/import/src/export/secrets/hide-secrets.spec.ts
    name: hides the secret in the creation_statements "SELECT register(@name, 'hunter22')"

leaks-miss-a-pair-of-name-and-value:
  kind: access
  file: apps/cli/src/commands/kv/leaks/short-values.ts
  find: '[ASSIGNMENT, ...OTHER_ASSIGNMENTS]'
  replace: '[ASSIGNMENT]'
  test:
    file: apps/cli/src/commands/kv/leaks/value-lines.spec.ts
    name: that is an ordinary word is found in "ENV DB_NAME postgres" only under the name of a password

allowed-pattern-spans-items:
  kind: fix
  file: libs/core/policies/src/parameter-value.ts
  find: 'if (items.length === 1) return true;'
  replace: 'if (items.length >= 1) return true;'
  test:
    file: apps/server/src/access/parameter-rules.spec.ts
    name: 'an allowed allowed_users of dev-* matches no further item of an SSH role'

allowed-url-spans-hosts:
  kind: fix
  file: libs/core/policies/src/name-matching.ts
  find: "pattern.hosts.includes(',') ? [hosts] : hosts.split(',')"
  replace: '[hosts]'
  test:
    file: libs/core/policies/src/parameters.spec.ts
    name: 'a rule that allows the url https://c.test:* allows only what is the same'

allowed-user-name-in-any-case:
  kind: fix
  file: libs/core/policies/src/parameter-value.ts
  find: "(host.includes(':') || !host.includes('.'))"
  replace: "!host.includes('.')"
  test:
    file: libs/core/policies/src/parameters.spec.ts
    name: 'a rule that allows the host node:web.test allows only what is the same'

limit-equal-to-name-passes:
  kind: fix
  file: libs/sdk/sdk/src/paths/ignored-protections.ts
  find: 'isInPath && namesObject(path, name)'
  replace: 'isInPath'
  test:
    file: apps/server/src/access/ignored-protections.spec.ts
    name: 'of POST auth/kubernetes/role/vault with {"bound_service_account_names":"a","bound_service_account_namespaces":"a","bound_audiences":"vault"} says: use audience'

longer-ttl-counts-as-limit:
  kind: access
  file: libs/sdk/sdk/src/paths/harmless-limits.ts
  find: 'actual > 0 && actual <= wanted'
  replace: 'actual > 0'
  test:
    file: apps/server/src/access/ignored-protections.spec.ts
    name: 'is not a stricter one: POST brief/roles/c with {"db_name":"db","creation_statements":"SELECT 1","ttl":"30m"}'

token-limit-excuses-secret-id:
  kind: access
  file: libs/sdk/sdk/src/paths/harmless-limits.ts
  find: "mount.prefix.startsWith('auth/') && path.issues !== undefined"
  replace: 'false'
  test:
    file: apps/server/src/access/ignored-protections.spec.ts
    name: is not one that only resembles it

overridden-limit-counts:
  kind: access
  file: libs/sdk/sdk/src/paths/harmless-limits.ts
  find: 'isSent(name) || !isZeroValue(stored?.[name])'
  replace: 'isSent(name)'
  test:
    file: apps/server/src/access/ignored-protections.spec.ts
    name: 'is rejected: token_ttl for auth/daily/users/a'

ignored-limit-always-excused:
  kind: access
  file: libs/core/pipeline/src/stages/ignored-limits.ts
  find: 'if (harmful.length > 0) throw'
  replace: 'if (false) throw'
  test:
    file: apps/server/src/access/ignored-protections.spec.ts
    name: 'is not a stricter one: POST auth/ci/role/b with {"role_type":"jwt","user_claim":"sub","bound_subject":"a","bound_issuer":"https://127.0.0.1:1"}'

one-listed-host-exempts-all:
  kind: access
  file: libs/plugins/secrets/database/src/tls-default.ts
  find: 'hosts.every((host) => isListedHost'
  replace: 'hosts.some((host) => isListedHost'
  test:
    file: libs/plugins/secrets/database/src/tls-default.spec.ts
    name: 'does not cover db,other'

listed-host-loses-stored-tls:
  kind: access
  file: libs/plugins/secrets/database/src/tls-default.ts
  find: 'isListed && !staysVerified'
  replace: 'isListed'
  test:
    file: libs/plugins/secrets/database/src/tls-default.spec.ts
    name: 'takes TLS from no stored connection'

unlisted-member-without-tls:
  kind: access
  file: libs/plugins/secrets/database/src/driver/database-driver.ts
  find: '!isListedHost(host, hostsWithoutTls)'
  replace: 'false'
  test:
    file: libs/plugins/secrets/database/src/tls-default.spec.ts
    name: 'covers only the listed members of a replica set'

newline-passes-denied-value:
  kind: access
  file: libs/sdk/sdk/src/fields/coerce.ts
  find: 'declared.oneLine ? withoutFinalNewline'
  replace: 'name && declared.oneLine ? withoutFinalNewline'
  test:
    file: apps/server/src/access/ignored-protections.spec.ts
    name: 'lets no newline past a denied value'

folded-copy-of-path-rejected:
  kind: fix
  file: libs/sdk/sdk/src/paths/ignored-protections.ts
  find: 'part === foldName(value)'
  replace: 'foldName(part) === value'
  test:
    file: apps/server/src/access/ignored-protections.spec.ts
    name: 'does not include POST auth/okta/users/Ann@example.com with {"username":"Ann@example.com"}'

take-over-keeps-secondary-password:
  kind: fix
  file: libs/plugins/secrets/database/src/static-roles.path.ts
  find: await discardBeforeTakeOver(database, connection, role, signal, async () => {
  replace: await Promise.resolve().then(async () => {
  test:
    file: libs/plugins/secrets/database/src/mysql/remaining-logins.spec.ts
    name: stops a take-over before the password changes

previous-bind-password-called-dead:
  kind: fix
  file: libs/plugins/shared/ldap-client/src/rotate-root.path.ts
  find: if (reason === undefined) return undefined;
  replace: return undefined;
  test:
    file: libs/plugins/secrets/ldap/src/grace-period.spec.ts
    name: fails rotate-root, which keeps the new password, until binddn may reset its password

snapshot-past-limit-deleted:
  kind: fix
  file: libs/node/src/snapshots/is-intact.ts
  find: "error.code === 'damaged'"
  replace: "error.code !== 'other-keys'"
  test:
    file: libs/node/src/snapshots/snapshot-scheduler.spec.ts
    name: 'is kept if it exceeds a limit of the reader, which shows no damage'

rekeyed-snapshot-deleted:
  kind: fix
  file: libs/node/src/snapshots/is-intact.ts
  find: "error.code === 'damaged'"
  replace: "error.code !== 'too-large'"
  test:
    file: libs/node/src/snapshots/snapshot-scheduler.spec.ts
    name: 'is kept after a rekey, until all retained snapshots are newer'

configuration-read-without-limit:
  kind: fix
  file: libs/base/config/src/server-config/config-files.ts
  find: 'bytes = readLimited(name);'
  replace: 'bytes = readLimited(name, 257 << 20);'
  test:
    file: libs/base/config/src/server-config/load-server-config.spec.ts
    name: 'stops reading a stream at its limit'

proposal-ignores-full-disk:
  kind: fix
  file: libs/features/usage/src/coverage.ts
  find: "gap.reason === 'overflow'"
  replace: "gap.reason === 'several'"
  test:
    file: apps/server/src/usage/limits.spec.ts
    name: 'proposes to keep a rule that was used only while the disk was full, unless a later period is chosen'

rotation-misses-another-namespace:
  kind: durability
  file: libs/features/incidents/src/copies/current-copies.ts
  find: 'isKey(value) || isWithin('
  replace: 'isWithin('
  test:
    file: apps/server/src/rotation/copies.spec.ts
    name: 'stays valid while it is in a sibling namespace'

tenant-guesses-through-a-rotation:
  kind: access
  file: libs/features/incidents/src/copies/current-copies.ts
  find: 'return isInScope && ('
  replace: 'return ('
  test:
    file: apps/server/src/rotation/copies.spec.ts
    name: "confirms no guess of another namespace's password, and is not held up by its mounts"

incident-misses-a-cubbyhole:
  kind: access
  file: libs/features/incidents/src/copies/storage-walk.ts
  find: 'mount.partOfCore ? this.#visitSettings(mount)'
  replace: 'mount.partOfCore ? undefined'
  test:
    file: apps/server/src/leaked-value.spec.ts
    name: 'is not contained while a cubbyhole, a wrapped response, a policy or a role for logins holds it'

responder-spells-a-secret:
  kind: access
  file: libs/features/incidents/src/leaked-values.ts
  find: 'isReadable || isBuried'
  replace: 'true || isBuried'
  test:
    file: apps/server/src/leaked-value.spec.ts
    name: 'learns nothing of a part of a word by dismissing a mark'

incident-contains-an-unseen-password:
  kind: access
  file: libs/features/incidents/src/copies/read-values.ts
  find: 'remembersPasswords || (await hasPasswords(all.values))'
  replace: 'false'
  test:
    file: apps/server/src/leaked-value.spec.ts
    name: 'keeps a password from being contained, until somebody who may read has looked'

reader-holds-a-revocation-up:
  kind: access
  file: libs/features/incidents/src/copies/current-copies.ts
  find: 'includesUnused: false'
  replace: 'includesUnused: true'
  test:
    file: apps/server/src/rotation/copies.spec.ts
    name: 'does not count where a reader can put it: in a cubbyhole, or in the wrapping token of a held read'

stored-guesses-are-unlimited:
  kind: access
  file: libs/features/incidents/src/copies/guess-limits.ts
  find: 'values.difference(guessable)'
  replace: 'values'
  test:
    file: apps/server/src/rotation/guess-limits.spec.ts
    name: 'compares no more than 1,000 values an hour that another client stored'

leaks-miss-a-nested-password:
  kind: access
  file: libs/formats/byte-tools/src/credential-names.ts
  find: 'inherits ? '
  replace: 'false ? '
  test:
    file: apps/cli/src/commands/kv/leaks/value-lines.spec.ts
    name: 'of ordinary words is found under the outer key of {"DB_PASSWORD":{"prod":"Winter2027!Paris"}}'

leaks-miss-the-password-of-a-sender:
  kind: access
  file: libs/formats/byte-tools/src/credential-names.ts
  find: '!isPassword && '
  replace: ''
  test:
    file: apps/cli/src/commands/kv/leaks/value-lines.spec.ts
    name: 'of ordinary words is found under the key SMTP_PASSWORD_SENDER'

leaks-miss-short-base64:
  kind: access
  file: apps/cli/src/commands/kv/leaks/value-lines.ts
  find: 'this.#shortValues.size > 0'
  replace: 'false'
  test:
    file: apps/cli/src/commands/kv/leaks/value-lines.spec.ts
    name: 'such as hunter2 is found in the base64 of "p: aHVudGVyMg"'

rotated-key-is-promoted-after-an-approval:
  kind: durability
  file: libs/features/kv-rotation/src/rotated-keys.path.ts
  find: 'coreContext, mayRequest }'
  replace: 'coreContext, permits as mayRequest }'
  test:
    file: apps/cli/src/commands/kv/values/kv-values.spec.ts
    name: 'learns of a rotated key whose secret needs an approval'

export-shows-the-password-of-an-azure-user:
  kind: access
  file: libs/clients/import/src/export/secrets/addresses.ts
  find: "[\\w{}.@-]"
  replace: "[\\w{}.-]"
  test:
    file: libs/clients/import/src/export/secrets/hide-secrets.spec.ts
    name: 'hides the secret in the connection_url "admin@shop-server:hunter22@tcp(db:3306)/"'

quota-takes-null-as-set:
  kind: fix
  file: libs/core/quotas/src/quota-places.ts
  find: '(data[name] ?? null) !== null'
  replace: 'data[name] !== undefined'
  test:
    file: libs/core/quotas/src/rate-limit.path.spec.ts
    name: 'keeps its role and settings when a write sends null, as hvac does'

quota-with-path-drops-role:
  kind: fix
  file: libs/core/quotas/src/quota-places.ts
  find: 'sent === stored'
  replace: 'sent === `${stored} `'
  test:
    file: libs/core/quotas/src/rate-limit.path.spec.ts
    name: 'keeps its role and settings when a write repeats its path'

allowed-url-takes-other-host:
  kind: fix
  file: libs/core/policies/src/connection-servers.ts
  find: 'if (!namesDatabase(text)) return true;'
  replace: 'if (text) return true;'
  test:
    file: libs/core/policies/src/parameters.spec.ts
    name: 'a rule that allows the url postgresql://*@*.a.test/* allows only what is the same'

denied-host-in-parameter:
  kind: fix
  file: libs/core/policies/src/name-matching.ts
  find: 'if (!parts) return false;'
  replace: 'if (!parts || text) return false;'
  test:
    file: libs/core/policies/src/parameters.spec.ts
    name: 'a rule that denies the url postgresql://*@a.test/* denies each spelling of it'

user-name-chooses-server:
  kind: fix
  file: libs/plugins/secrets/database/src/postgresql/connection-target.ts
  find: 'filled.get(name) !== parameters.get(name)'
  replace: "name === ''"
  test:
    file: libs/plugins/secrets/database/src/postgresql/connection-target.spec.ts
    name: 'lets no user name choose the server of host=a.test user={{username}}'

common-name-in-any-case:
  kind: fix
  file: libs/plugins/secrets/pki/src/names/subject-fields.ts
  find: 'mayNameUser: true'
  replace: 'mayNameUser: false'
  test:
    file: apps/server/src/access/parameter-rules.spec.ts
    name: 'pki/issue/any takes an allowed user name with a dot only as it is written'

merge-drops-deny-by-name:
  kind: fix
  file: libs/core/identity/src/merge-restrictions.ts
  find: 'if (path !== undefined)'
  replace: "if (path === '')"
  test:
    file: apps/server/src/withdrawn-access.spec.ts
    name: "is refused until the target has a rule to deny for the source's name"

stream-passes-limit:
  kind: fix
  file: libs/base/kernel/src/text/read-limited.ts
  find: 'if (bytesRead > bytesMax)'
  replace: 'if (bytesRead < 0)'
  test:
    file: libs/clients/agent/src/templates/functions/machine.spec.ts
    name: 'stops reading an endless file at the limit (needs Linux: /dev/zero)'

unknown-lease-renews-for-anybody:
  kind: access
  file: libs/core/leases/src/lease-service.ts
  find: 'caller && policiesGrantingLease(caller, lease)'
  replace: 'caller'
  test:
    file: apps/server/src/lease-rights.spec.ts
    name: "needs the caller's right if the lease's batch token is unknown"

withdrawal-rereads-imported-leases:
  kind: fix
  file: libs/core/leases/src/lease-service.ts
  find: 'await this.holders.addImported();'
  replace: ''
  test:
    file: apps/server/src/lease-rights.spec.ts
    name: 'finds imported leases by their holders once their tokens have arrived'

token-outlives-destruction-record:
  kind: access
  file: libs/plugins/auth/approle/src/approle.engine.ts
  find: 'lastRenewedMs <= forgottenMs'
  replace: 'false'
  test:
    file: libs/plugins/auth/approle/src/approle.spec.ts
    name: 'renews no token that has outlived the record of its destroyed secret ID'

token-without-password-renews:
  kind: access
  file: libs/plugins/auth/userpass/src/userpass.engine.ts
  find: 'user.passwordSetBy === undefined'
  replace: 'true'
  test:
    file: libs/plugins/auth/userpass/src/userpass.spec.ts
    name: 'renews a token that records no password until the password is replaced'

merge-drops-deny-by-alias:
  kind: access
  file: libs/core/identity/src/merge-restrictions.ts
  find: '...aliases.flatMap(templateValuesOf),'
  replace: ''
  test:
    file: apps/server/src/withdrawn-access.spec.ts
    name: "is refused until the target has a deny for the target's discarded alias"

login-locks-grow-without-limit:
  kind: fix
  file: libs/core/lockout/src/lockout-service.ts
  find: 'keys.length < STORED_LOCKS_MAX'
  replace: 'true'
  test:
    file: libs/core/lockout/src/lockout-service.spec.ts
    name: 'keeps locks only in memory beyond 1,000 in a namespace'

quota-with-path-drops-inheritable:
  kind: fix
  file: libs/core/quotas/src/rate-limit.path.ts
  find: "names.push('block_interval', 'inheritable')"
  replace: "names.push('block_interval')"
  test:
    file: libs/core/quotas/src/rate-limit.path.spec.ts
    name: 'keeps inheritable when a write to a rate-limit quota repeats its path'

restore-loses-a-root-credential:
  kind: fix
  file: libs/sdk/sdk/src/outbound/kept-config.ts
  find: 'credential.withCredentialOf(saved, latest)'
  replace: 'saved'
  test:
    file: apps/server/src/kept-credentials.spec.ts
    name: 'keeps the rotated credential under the settings of the snapshot'

restore-sends-a-credential-elsewhere:
  kind: fix
  file: libs/sdk/sdk/src/outbound/kept-config.ts
  find: '!isMoved(config, saved)'
  replace: 'true'
  test:
    file: apps/server/src/kept-credentials.spec.ts
    name: 'keeps that of another server or account only for its leases'

restore-serves-a-former-password:
  kind: fix
  file: libs/plugins/shared/schedule/src/kept-password.ts
  find: 'await putMerged(record, kept)'
  replace: 'false'
  test:
    file: apps/server/src/kept-credentials.spec.ts
    name: 'keeps the password of the user that a static role had before it got a second one'

restore-loses-key-versions:
  kind: fix
  file: libs/plugins/secrets/transit/src/keys/kept-key.ts
  find: 'withVersionsOf(saved, present)'
  replace: 'saved'
  test:
    file: apps/server/src/restore-outside.spec.ts
    name: 'keeps newer transit keys and versions, also in a later restore, and rolls their settings back'

restore-prefers-an-exact-rollback:
  kind: fix
  file: libs/node/src/snapshots/ancestry.ts
  find: "kept === 'all'"
  replace: 'true'
  test:
    file: apps/server/src/restore-outside.spec.ts
    name: 'keeps nothing in an exact rollback, which a restore of a later snapshot undoes'

revoked-primary-counts-as-stranger:
  kind: restore
  file: libs/node/src/snapshots/site-relation.ts
  find: 'owner !== undefined &&'
  replace: 'false &&'
  test:
    file: e2e/replication/restored-sites.test.mjs
    name: takes the snapshot of a revoked primary for its own, also without replication

restore-prefers-outdated-credentials:
  kind: restore
  file: libs/node/src/snapshots/ancestry.ts
  find: if (isForked) return 'snapshot';
  replace: ''
  test:
    file: e2e/replication/restored-sites.test.mjs
    name: takes from a snapshot what a disaster has lost, and keeps what was written since

restore-loses-writes-after-exact-rollback:
  kind: restore
  file: libs/rollback/src/restore/run-keepers.ts
  find: (await isWrittenSince(key))
  replace: 'false'
  test:
    file: apps/server/src/restore-outside.spec.ts
    name: 'keeps what was written after an exact rollback, if a later snapshot is restored'

deleted-ca-returns-without-force:
  kind: restore
  file: libs/plugins/secrets/pki/src/record-kinds.ts
  find: "hasLostRevocations: surviving.keyId !== ''"
  replace: 'hasLostRevocations: false'
  test:
    file: apps/server/src/restore-revocations.spec.ts
    name: needs force if its namespace has taken its revocations with it

deleted-issuer-returns-unrevoked:
  kind: restore
  file: libs/plugins/secrets/pki/src/record-kinds.ts
  find: await isRevokedAfterRemoval(record.replaced, surviving)
  replace: 'false'
  test:
    file: apps/server/src/restore-revocations.spec.ts
    name: comes back with its revocations if its mount has stayed

restore-rolls-signing-keys-back:
  kind: restore
  file: libs/formats/signed-claims/src/signing-keys.ts
  find: current.publicKey.kid === saved.current.publicKey.kid
  replace: 'true'
  test:
    file: apps/server/src/restore-outside.spec.ts
    name: 'keeps the signing keys of OIDC and SPIFFE, and the wrapping key of Transit'

restore-forgets-a-newer-lease:
  kind: fix
  file: libs/core/leases/src/kept-leases.ts
  find: 'putLease(surviving, lease);'
  replace: ''
  test:
    file: apps/server/src/restore-outside.spec.ts
    name: 'keeps a newer lease, which ends with its user although its token serves no request'

restore-keeps-a-newer-token-valid:
  kind: fix
  file: libs/rollback/src/restore/newer-tokens.ts
  find: '[...sources, RESTORE_SOURCE]'
  replace: 'sources'
  test:
    file: apps/server/src/restore-outside.spec.ts
    name: 'keeps a newer lease, which ends with its user although its token serves no request'

listed-lease-counts-as-ended:
  kind: fix
  file: libs/core/leases/src/lease-service.ts
  find: '?? this.listed.warningsOf(await this.listed.withId(namespace, id))[0]'
  replace: ''
  test:
    file: apps/server/src/restore-outside.spec.ts
    name: 'keeps an offboarding and an incident open, although the restore has lost its entity'

restore-brings-a-password-back:
  kind: restore
  file: libs/plugins/auth/userpass/src/kept-password.ts
  find: 'await putPassword(record, saved, present);'
  replace: ''
  test:
    file: apps/server/src/restore-access.spec.ts
    name: 'keeps a replaced password, also in a later restore, but not in an exact rollback'

restore-gives-rights-to-the-next-user:
  kind: restore
  file: libs/plugins/auth/userpass/src/kept-password.ts
  find: ' || present.createdMs !== saved.createdMs'
  replace: ''
  test:
    file: apps/server/src/restore-access.spec.ts
    name: "gives the next user of a name none of the deleted user's rights"

restore-brings-a-deleted-users-former-password-back:
  kind: restore
  file: libs/plugins/auth/userpass/src/users.path.ts
  find: 'if (user) await noteLastPassword(view, name, user);'
  replace: ''
  test:
    file: apps/server/src/restore-access.spec.ts
    name: 'brings a deleted user back without a password that was replaced'

restore-brings-an-mfa-key-back:
  kind: restore
  file: libs/core/mfa/src/kept-keys.ts
  find: 'surviving.delete(key);'
  replace: ''
  test:
    file: apps/server/src/restore-access.spec.ts
    name: 'keeps MFA keys as they are, and brings back that of a deleted entity'

restore-brings-a-member-back:
  kind: restore
  file: libs/core/identity/src/group/kept-removals.ts
  find: 'putGroupIds(surviving, saved, groupIds);'
  replace: ''
  test:
    file: apps/server/src/restore-access.spec.ts
    name: 'keeps removed members removed, and brings deleted ones back (team/)'

restore-unblocks-a-deleted-entity:
  kind: restore
  file: libs/core/identity/src/entities.ts
  find: 'entity.aliases.length === 0'
  replace: 'true'
  test:
    file: apps/server/src/restore-access.spec.ts
    name: 'stays blocked if the user was deleted'

dry-run-restores:
  kind: restore
  file: libs/node/src/snapshots/cluster-snapshots.ts
  find: 'isDryRun ? undefined : install'
  replace: 'install'
  test:
    file: apps/server/src/restore-dry-run.spec.ts
    name: 'names what the restore then keeps, repeats, rolls back and leaves behind'

restore-misses-a-concurrent-rotation:
  kind: fix
  file: libs/rollback/src/restore/carry-out-restore.ts
  find: 'commit.ops().some(({ key }) => affectsPlan(key))'
  replace: 'false'
  test:
    file: apps/server/src/restore-outside.spec.ts
    name: 'rejects the writes that it could not keep while it runs, and accepts them after it has failed'

restore-serves-a-revoked-api-key:
  kind: fix
  file: libs/features/kv-rotation/src/kept-rotation.ts
  find: 'current?.id === saved.current?.id && !holdsRevoked'
  replace: 'true'
  test:
    file: apps/server/src/rotation/restores.spec.ts
    name: "keeps the vendor's current key, and rolls the rest of the secret back"

restore-loses-an-intent:
  kind: fix
  file: libs/core/mounts/src/duties/kept-duties.ts
  find: 'if (await replaced.get(key)) {'
  replace: 'if (false) {'
  test:
    file: apps/server/src/rotation/restores.spec.ts
    name: 'knows the key of a rotation within which the restore falls'

second-restore-drops-listed-keys:
  kind: fix
  file: libs/rollback/src/restore/leftover-writer.ts
  find: 'JSON.stringify(earlier.details) !== names'
  replace: 'false'
  test:
    file: apps/server/src/rotation/restores.spec.ts
    name: 'lists the IDs that exact rollbacks have forgotten, and their remedy ends with the recorded keys'

bulk-records-displace-revocations:
  kind: fix
  file: libs/rollback/src/comparison/differences.ts
  find: 'bytes[priority] +='
  replace: 'bytes.essential +='
  test:
    file: libs/rollback/src/failback/lost-writes.spec.ts
    name: 'give bulk records none of the budget of the others'
