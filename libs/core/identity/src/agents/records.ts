import { placeOf } from '@coffer/core-records';
import type { MaybePromise } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { NamedRecords } from '../named-records.ts';
import type { ParsedReader } from '../reader.ts';
import { encodeId, parseId, segment } from '../records.ts';
import type { StoredEntity } from '../records.ts';

/** A program that acts by tokens of others. It is an entity like any other; this says what it may do for people. */
export interface Agent {
  readonly id: string;
  readonly name: string;
  readonly entityId: string;
  readonly description: string;
  readonly owner: string;
  /** Policies that allow what it may do at most on behalf of somebody. */
  readonly ceiling: readonly string[];
  readonly hasNoDefaultCeiling: boolean;
  /** Its tokens need not say what they are for. */
  readonly needsNoDetails: boolean;
  readonly createdMs: number;
  readonly updatedMs: number;
}

/** An issuer whose tokens are taken without a login. */
export interface IssuerProfile {
  readonly id: string;
  /** As tokens name it, in small letters and without a slash at its end. */
  readonly issuer: string;
  /** Address of its key set; '' where `publicKeys` has the keys. */
  readonly jwksUri: string;
  readonly jwksCaPem: string;
  readonly publicKeys: readonly { readonly id: string; readonly pem: string }[];
  readonly audiences: readonly string[];
  readonly userClaim: string;
  readonly algorithms: readonly string[];
  readonly leewaySeconds: number;
  readonly hasNoDefaultPolicy: boolean;
  readonly needsNoDetails: boolean;
  readonly isEnabled: boolean;
  /** Another one after each change. */
  readonly revision: string;
}

export const agents = new NamedRecords<Agent>('agent/record');
export const issuerProfiles = new NamedRecords<IssuerProfile>('agent/issuer');

/** Ids of agents by something else of theirs, which no two have in common. */
class AgentIndex {
  readonly #kind: string;

  constructor(kind: 'name' | 'entity') {
    this.#kind = kind;
  }

  get(reader: ParsedReader, namespaceId: string, key: string): MaybePromise<string | undefined> {
    return reader.getParsed(this.#key(namespaceId, key), parseId);
  }

  put(tx: Transaction, namespaceId: string, key: string, id: string): void {
    tx.put(this.#key(namespaceId, key), encodeId(id));
  }

  delete(tx: Transaction, namespaceId: string, key: string): void {
    tx.delete(this.#key(namespaceId, key));
  }

  #key(namespaceId: string, key: string): string {
    // Names fold, and ids do not.
    const last = this.#kind === 'name' ? segment(key) : encodeURIComponent(key);
    return `${placeOf(namespaceId)}sys/identity/agent/${this.#kind}/${namespaceId}/${last}`;
  }
}

export const agentNames = new AgentIndex('name');
export const agentEntities = new AgentIndex('entity');

/**
 * An agent stays one where its entity becomes a part of another.
 *
 * @throws RequestError `bad-request` where both are agents
 */
export async function moveAgent(tx: Transaction, from: StoredEntity, to: StoredEntity): Promise<void> {
  const { namespaceId } = from;
  const id = await agentEntities.get(tx, namespaceId, from.id);
  const agent = id === undefined ? undefined : await agents.get(tx, namespaceId, id);
  if (!agent) return;
  if ((await agentEntities.get(tx, namespaceId, to.id)) !== undefined)
    throw badRequest(`both entities are agents: remove the registration of "${agent.name}" first`);
  agentEntities.delete(tx, namespaceId, from.id);
  agentEntities.put(tx, namespaceId, to.id, agent.id);
  agents.put(tx, namespaceId, agent.id, { ...agent, entityId: to.id });
}

export const issuerOf = (sent: string): string => sent.replace(/\/+$/, '').toLowerCase();

/** What aliases of an issuer's users have for a mount, as Vault writes it. */
export const accessorOf = (namespaceId: string, profileId: string): string =>
  `oauth-resource-server_${namespaceId}_${profileId}`;

export const isIssuerAccessor = (accessor: string, namespaceId: string): boolean =>
  accessor.startsWith(accessorOf(namespaceId, ''));

const DEFAULT_CEILING = 'default';

export const ceilingOf = ({ ceiling, hasNoDefaultCeiling }: Agent): readonly string[] =>
  hasNoDefaultCeiling ? ceiling : [...new Set([...ceiling, DEFAULT_CEILING])].sort();
