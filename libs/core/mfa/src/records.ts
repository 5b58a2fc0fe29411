import { encodeJson, namespaceIdOf, parseFrozen, placeOf, placeOfId } from '@coffer/core-records';
import type { NamespaceRef } from '@coffer/sdk';
import type { KeyRange, Transaction } from '@coffer/storage';
import { OTPAUTH_TYPE } from '@coffer/totp';
import type { PasscodeSettings } from '@coffer/totp';

/** A way to make codes, from which each entity gets a key of its own. */
export interface TotpMethod extends PasscodeSettings {
  readonly id: string;
  /** '' for none. */
  readonly name: string;
  /** Of its namespace, unless that is the root. Not stored: `configInForce` adds it. */
  readonly namespacePath?: string;
  /** Created at `sys/mfa/method`: policies for that path alone give access, unless a login enforcement uses it. */
  readonly isStepUp?: boolean;
  readonly issuer: string;
  readonly keyBytes: number;
  /** Codes of so many steps before and after the present one are good, too. */
  readonly skewSteps: number;
  /** Width of the picture of a key; 0 for none. */
  readonly barcodePixels: number;
  /** Wrong codes in a row before there is a pause. */
  readonly attemptsMax: number;
  /** Users without a key get one when they log in. */
  readonly selfEnrolment: boolean;
}

/** A method whose users an external service verifies. */
export interface ProviderMethod extends Pick<TotpMethod, 'id' | 'name' | 'namespacePath' | 'isStepUp'> {
  readonly type: string;
  /** The auth method whose alias `{{alias.…}}` means in `usernameFormat`. */
  readonly mountAccessor?: string;
  /** '' for the name of that alias, or else of the entity. */
  readonly usernameFormat: string;
  /** Of its `Provider`; holds credentials. */
  readonly settings: object;
}

export type Method = TotpMethod | ProviderMethod;

export const isTotp = (method: Method): method is TotpMethod => !('type' in method);
export const typeOf = (method: Method): string => (isTotp(method) ? OTPAUTH_TYPE : method.type);

/** Which logins need a second factor, and which methods count. */
export interface LoginRule {
  readonly id: string;
  readonly name: string;
  /** One of them is enough. */
  readonly methodIds: readonly string[];
  /** The rule holds for a login that is in any of these lists. */
  readonly accessors: readonly string[];
  readonly mountTypes: readonly string[];
  readonly groupIds: readonly string[];
  readonly entityIds: readonly string[];
}

/** All of a namespace in one record: there are few, and a login looks at one key. */
export interface MfaConfig {
  readonly methods: readonly TotpMethod[];
  /** The methods of all other types. Optional in stored records. */
  readonly providerMethods?: readonly ProviderMethod[];
  readonly rules: readonly LoginRule[];
}

export const allMethods = ({ methods, providerMethods = [] }: MfaConfig): readonly Method[] => [
  ...methods,
  ...providerMethods,
];

/** The configuration with these methods in place of its own. */
export const withMethods = ({ rules }: MfaConfig, all: readonly Method[]): MfaConfig => ({
  methods: all.filter(isTotp),
  providerMethods: all.flatMap((method) => (isTotp(method) ? [] : [method])),
  rules,
});

/** The methods of a rule, in its order. */
export function methodsOf(config: MfaConfig, { methodIds }: LoginRule): readonly Method[] {
  const methods = allMethods(config);
  return methodIds.flatMap((id) => methods.find((method) => method.id === id) ?? []);
}

/** The key of an entity, with the settings that its authenticator was given. */
export interface EnrolledKey extends PasscodeSettings {
  /** In base32. */
  readonly key: string;
  readonly skewSteps: number;
  /** The newest step whose code was used: its code and those before it are good no more. */
  readonly lastStep: number;
}

const CONFIG = 'sys/mfa/config/';
const KEYS = 'sys/mfa/key/';

const NOTHING: MfaConfig = Object.freeze({ methods: [], rules: [] });

const parseConfig = (bytes: Uint8Array): MfaConfig => parseFrozen(bytes) as MfaConfig;
const parseKey = (bytes: Uint8Array): EnrolledKey => parseFrozen(bytes) as EnrolledKey;

/**
 * The folder with the keys that the entities of a namespace have of a method. Those of namespaces below the method's
 * own lie within its folder: so they can be removed with the method, and with their namespace.
 */
export const folderOf = (methodId: string, namespaceId: string): string =>
  namespaceId === namespaceIdOf(methodId) ? methodId : `${methodId}/${namespaceId}`;

function pathOf(folder: string): string {
  const [methodId = ''] = folder.split('/');
  return `${placeOfId(methodId)}${KEYS}${folder}/`;
}

const keyOf = (methodId: string, entityId: string): string =>
  pathOf(folderOf(methodId, namespaceIdOf(entityId))) + entityId;
/** Where the keys of a folder lie. The id of a method stands for those of all its users. */
export const keysOf = (folder: string): KeyRange => ({ from: pathOf(folder), to: `${pathOf(folder)}~` });

export async function readConfig(
  tx: Pick<Transaction, 'getParsed'>,
  { id }: Pick<NamespaceRef, 'id'>,
): Promise<MfaConfig> {
  const config = await tx.getParsed(placeOf(id) + CONFIG + id, parseConfig);
  return config ?? NOTHING;
}

export function writeConfig(tx: Transaction, { id }: NamespaceRef, config: MfaConfig): void {
  tx.put(placeOf(id) + CONFIG + id, encodeJson(config));
}

/**
 * The key of an entity.
 *
 * @param entityIds its own id, then those of entities that were merged into it: it keeps their key if it had none
 */
export async function readKey(
  tx: Transaction,
  methodId: string,
  entityIds: readonly string[],
): Promise<EnrolledKey | undefined> {
  for (const id of entityIds) {
    const key = await tx.getParsed(keyOf(methodId, id), parseKey);
    if (key) return key;
  }
  return undefined;
}

export function writeKey(tx: Transaction, methodId: string, entityId: string, key: EnrolledKey): void {
  tx.put(keyOf(methodId, entityId), encodeJson(key));
}

export function deleteKey(tx: Transaction, methodId: string, entityId: string): void {
  tx.delete(keyOf(methodId, entityId));
}
