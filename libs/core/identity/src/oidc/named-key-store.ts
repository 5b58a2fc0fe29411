import { DueIndex, EMPTY } from '@coffer/core-scheduler';
import type { MaybePromise } from '@coffer/kernel';
import type { RequestContext } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { IndexReader } from '../reader.ts';
import { makingFirstPairs, namedPair } from '@coffer/signed-claims';
import { namedKeys } from './records.ts';
import type { NamedKey } from './records.ts';

/** Always there. Its pairs are made when somebody first wants to sign by it. */
export const DEFAULT_KEY = 'default';

export type KeySettings = Pick<
  NamedKey,
  'algorithm' | 'rotationPeriodSeconds' | 'verificationTtlSeconds' | 'allowedClientIds'
>;

const DAY_SECONDS = 86_400;

export const FIRST_SETTINGS: KeySettings = {
  algorithm: 'RS256',
  rotationPeriodSeconds: DAY_SECONDS,
  verificationTtlSeconds: DAY_SECONDS,
  allowedClientIds: [],
};

/** When which key is rotated: `<namespace id>/<name>`. */
export const rotationIndex = new DueIndex('sys/identity/oidc/rotation/');

/** What is known of a key, whether it can sign already or not. */
export async function keySettings(
  reader: IndexReader,
  namespaceId: string,
  name: string,
): Promise<KeySettings | undefined> {
  const key = await namedKeys.get(reader, namespaceId, name);
  return key ?? (name === DEFAULT_KEY ? { ...FIRST_SETTINGS, allowedClientIds: ['*'] } : undefined);
}

/** A key that can sign; the default one is made where it is missing. */
export async function usableKey(
  tx: Transaction,
  namespaceId: string,
  name: string,
  newKey: (settings: KeySettings) => MaybePromise<NamedKey>,
): Promise<NamedKey | undefined> {
  const known = await namedKeys.get(tx, namespaceId, name);
  const settings = known ? undefined : await keySettings(tx, namespaceId, name);
  if (!settings) return known;
  const made = await newKey(settings);
  putKey(tx, namespaceId, name, made, undefined);
  return made;
}

/** @param newId makes ids for its pairs */
export async function newNamedKey(
  settings: KeySettings,
  { nowMs, offLoop }: Pick<RequestContext, 'nowMs' | 'offLoop'>,
  newId: () => string,
): Promise<NamedKey> {
  const { algorithm } = settings;
  const [current, next] = await offLoop(makingFirstPairs, algorithm);
  return {
    ...settings,
    current: namedPair(current, algorithm, newId()),
    next: namedPair(next, algorithm, newId()),
    former: [],
    nextRotationMs: nowMs + settings.rotationPeriodSeconds * 1000,
  };
}

/** Writes a key, and when it is to be rotated. */
export function putKey(
  tx: Transaction,
  namespaceId: string,
  name: string,
  key: NamedKey,
  before: NamedKey | undefined,
): void {
  if (before) tx.delete(rotationIndex.key(before.nextRotationMs, `${namespaceId}/${name}`));
  tx.put(rotationIndex.key(key.nextRotationMs, `${namespaceId}/${name}`), EMPTY);
  namedKeys.put(tx, namespaceId, name, key);
}

export function deleteKey(tx: Transaction, namespaceId: string, name: string, key: NamedKey): void {
  tx.delete(rotationIndex.key(key.nextRotationMs, `${namespaceId}/${name}`));
  namedKeys.delete(tx, namespaceId, name);
}
