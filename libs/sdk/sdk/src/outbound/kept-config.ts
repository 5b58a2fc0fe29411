/* What a restore keeps of a configuration that leads to another system. */
import { isDeepStrictEqual } from 'node:util';
import { collection } from '../collection.ts';
import { putMerged } from '../record-keeper.ts';
import type { DifferingRecord, RecordKeeper } from '../record-keeper.ts';
import type { FormerConfig } from './former-configs.ts';
import { DEFAULT_CONNECTION } from './lease-server.ts';

/** The storage prefix of the hidden copies of `LeaseServers`. */
export const FORMER_CONFIGS = 'former-config/';

const copiesNameOf = (name: string): string => encodeURIComponent(name || DEFAULT_CONNECTION);

/** Returns the storage key of a configuration's hidden copies. @param name empty for a mount's only one */
export const formerConfigsKey = (name: string): string => FORMER_CONFIGS + copiesNameOf(name);

/** How a configuration `C` holds the mount's own credential. */
export interface RootCredential<C> {
  /** Whether it has one. It may use the node's identity instead. */
  readonly hasSecret: (config: C) => boolean;
  /** Whether `after` would send the credential of `before` to another server, or use it for another account. */
  readonly isMoved: (before: C, after: C) => boolean;
  /** Returns `config` with the credential of `from`, and with all that an unfinished rotation has stored. */
  readonly withCredentialOf: (config: C, from: C) => C;
}

export interface KeptConfigSpec<C> {
  /** Of a mount that rotates its own credential. */
  readonly credential?: RootCredential<C>;
  /** Of a mount with `LeaseServers`. A function returns the configuration as its hidden copy has it. */
  readonly hasLeases?: true | ((config: C, nowMs: number) => C);
}

/** Keeps the hidden copies of both states, since the leases of both come together. */
export async function keepFormerConfigs(record: DifferingRecord): Promise<void> {
  const { key, replaced, surviving } = record;
  const present = (await replaced.getJson<readonly FormerConfig<unknown>[]>(key)) ?? [];
  const saved = (await surviving.getJson<readonly FormerConfig<unknown>[]>(key)) ?? [];
  const isMissing = ({ keptMs }: FormerConfig<unknown>): boolean => !present.some((copy) => copy.keptMs === keptMs);
  const copies = [...present, ...saved.filter(isMissing)].sort((one, other) => other.keptMs - one.keptMs);
  await putMerged(record, copies);
}

/**
 * Returns the keeper of a configuration. The snapshot's settings get the present credential, if they name the same
 * account at the same server. If not, the present configuration stays as a hidden copy for its leases.
 *
 * Declare it for the key of a single configuration, or for the prefix of named ones.
 */
export function keepConfig<C extends object>({ credential, hasLeases }: KeptConfigSpec<C>): RecordKeeper {
  const formerConfigs = collection<readonly FormerConfig<C>[]>(FORMER_CONFIGS);
  const isMoved = credential?.isMoved ?? ((before: C, after: C) => !isDeepStrictEqual(before, after));
  return async (record) => {
    const { key, name, replaced, surviving, nowMs } = record;
    const copiesName = copiesNameOf(name);
    const present = await replaced.getJson<C>(key);
    const saved = await surviving.getJson<C>(key);
    if (hasLeases && present && (!saved || isMoved(present, saved))) {
      const config = hasLeases === true ? present : hasLeases(present, nowMs);
      const others = (await formerConfigs.get(surviving, copiesName)) ?? [];
      formerConfigs.put(surviving, copiesName, [{ config, keptMs: nowMs }, ...others]);
    }
    if (!credential || !saved || !credential.hasSecret(saved)) return undefined;
    // A configuration that was deleted or pointed elsewhere has left its last credential in a hidden copy.
    const copies = (await formerConfigs.get(replaced, copiesName)) ?? [];
    const candidates = [...(present ? [present] : []), ...copies.map(({ config }) => config)];
    const latest = candidates.find((config) => !isMoved(config, saved));
    if (!latest || !credential.hasSecret(latest)) return undefined;
    const hasChanged = await putMerged(record, credential.withCredentialOf(saved, latest));
    return hasChanged ? { type: 'root-credential', name: key } : undefined;
  };
}
