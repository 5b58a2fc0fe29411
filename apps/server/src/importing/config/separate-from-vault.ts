import { isStorageType } from '@coffer/config';
import { isOn, membersOf, nameOf, textOf } from './settings-tree.ts';
import type { Setting } from './settings-tree.ts';

/** Records what was done to a setting, or what the operator must check. */
export type Note = (kind: 'changed' | 'review', trail: readonly Setting[], message: string) => void;

const DATA_DIRECTORY = '/var/lib/coffer';
const STORAGE = ['storage', 'backend', 'ha_storage', 'ha_backend'];

/** The settings that say where a database keeps the data. Coffer's defaults differ from Vault's. */
const PLACES: Readonly<Record<string, readonly string[]>> = {
  postgresql: ['table', 'ha_table'],
  consul: ['path'],
  etcd: ['path'],
  dynamodb: ['table'],
};

const text = (key: string, value: string, origin: string): Setting => ({
  key,
  labels: [],
  value: { kind: 'string', value, at: { line: 1, column: 1 } },
  origin,
});

function rename(
  setting: Setting,
  trail: readonly Setting[],
  to: (old: string) => string,
  why: string,
  note: Note,
): void {
  const old = textOf(setting);
  if (!old) return;
  setting.value = text(setting.key, to(old), setting.origin).value;
  note('changed', trail, `is now "${to(old)}": ${why}`);
}

function separateStorage(block: Setting, note: Note): void {
  const [type = ''] = block.labels;
  const why = "Coffer cannot open Vault's data, which must stay as it is for a rollback";
  for (const member of membersOf(block)) {
    const trail = [block, member];
    if (member.key === 'path' && ['raft', 'file'].includes(type))
      rename(member, trail, (old) => `${old.replace(/\/+\.?$/, '').replace(/^\.?$/, 'data')}-coffer`, why, note);
    else if (Object.hasOwn(PLACES, type) && PLACES[type]?.includes(member.key))
      rename(member, trail, (old) => old.replace(/\/?$/, (slash) => `_coffer${slash}`), why, note);
    else if (member.key === 'retry_join') note('review', trail, "must lead to Coffer's nodes, not to Vault's");
  }
}

/** A file beside Vault's. */
const ownFile = (old: string): string => old.replace(/(\.[^./]+)?$/, (extension) => `-coffer${extension}`);

const UNTIL_CUT_OVER = "Vault's clients would reach Coffer during a rehearsal";

/** Consul storage registers the service, too. */
function disableConsulRegistration(block: Setting, note: Note): void {
  const key = 'disable_registration';
  if (membersOf(block).some((member) => member.key === key && isOn(member))) return;
  block.value = [...membersOf(block).filter((member) => member.key !== key), text(key, 'true', block.origin)];
  note('changed', [block], `now has ${key} = "true": ${UNTIL_CUT_OVER}. Remove that line at the cut-over`);
}

function reasonToRemove(setting: Setting): string | undefined {
  if (setting.key === 'raw_storage_endpoint' && isOn(setting)) return 'only the source of an import needs it';
  if (setting.key === 'service_registration' && setting.labels[0] === 'kubernetes')
    return `${UNTIL_CUT_OVER}. Add it again at the cut-over`;
  return undefined;
}

/** Changes what Coffer cannot share with Vault. @returns the new settings */
export function separateFromVault(settings: readonly Setting[], note: Note): Setting[] {
  const kept = settings.filter((setting) => {
    const reason = reasonToRemove(setting);
    if (reason !== undefined) note('changed', [setting], `was removed: ${reason}`);
    return reason === undefined;
  });
  const storage = kept.find(({ key }) => key === 'storage') ?? kept.find(({ key }) => key === 'backend');
  const isReplaced = storage !== undefined && !isStorageType(storage.labels[0] ?? '');
  for (const setting of kept) {
    if (STORAGE.includes(setting.key) && isReplaced) continue;
    if (STORAGE.includes(setting.key)) separateStorage(setting, note);
    if (['pid_file', 'log_file'].includes(setting.key))
      rename(setting, [setting], ownFile, 'Vault uses that file', note);
    if ([...STORAGE, 'service_registration'].includes(setting.key) && setting.labels[0] === 'consul')
      disableConsulRegistration(setting, note);
    if (setting.key === 'listener')
      note('review', [setting], 'needs another address or socket while Vault runs on the same host');
  }
  if (!isReplaced) return kept;
  const { origin } = storage;
  const raft: Setting = { key: 'storage', labels: ['raft'], value: [text('path', DATA_DIRECTORY, origin)], origin };
  note('changed', [storage], `is not available, and is now ${nameOf(raft)}: add retry_join blocks for a cluster`);
  return [raft, ...kept.filter(({ key }) => !STORAGE.includes(key))];
}
