import { encodeJson, parseFrozen, placeOf } from '@coffer/core-records';
import type { Random } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { ParsingBackend, Transaction } from '@coffer/storage';
import { generatePassword } from './generate-password.ts';
import { parsePasswordPolicy } from './parse-password-policy.ts';
import { DEFAULT_PASSWORD_POLICY } from './password-policy.ts';
import type { PasswordPolicy } from './password-policy.ts';

/** Password policies of a namespace lie below this and its id. */
const PASSWORD_POLICIES = 'sys/password-policy/';

export interface StoredPasswordPolicy {
  /** HCL or JSON, as it was written. */
  readonly text: string;
  /** Shown again, and of no effect: there is one source. Undefined where none was named. */
  readonly entropySource?: string;
}

export interface PasswordPolicyServiceDeps {
  readonly backend: Pick<ParsingBackend, 'get' | 'getParsed' | 'list'>;
  readonly random: Random;
}

/** Policies by which engines make passwords. Each namespace has its own; names differ by case. */
export class PasswordPolicyService {
  readonly #deps: PasswordPolicyServiceDeps;

  constructor(deps: PasswordPolicyServiceDeps) {
    this.#deps = deps;
  }

  async get(namespace: NamespaceRef, name: string): Promise<StoredPasswordPolicy | undefined> {
    const bytes = await this.#deps.backend.get(recordKey(namespace, name));
    return bytes && (parseFrozen(bytes) as StoredPasswordPolicy);
  }

  /** All names, those with a slash after the others. */
  async list(namespace: NamespaceRef): Promise<readonly string[]> {
    const segments = await this.#deps.backend.list(recordsOf(namespace));
    const names = segments.map((segment) => Buffer.from(segment, 'base64url').toString()).sort();
    return [...names.filter((name) => !name.includes('/')), ...names.filter((name) => name.includes('/'))];
  }

  /**
   * @param warn hears of parts of the policy that have no effect
   * @throws RequestError `bad-request` for a policy that cannot be read or met
   */
  write(
    tx: Transaction,
    namespace: NamespaceRef,
    name: string,
    policy: StoredPasswordPolicy,
    warn: (text: string) => void,
  ): void {
    parsePasswordPolicy(policy.text, (problem, isRestriction) => {
      if (isRestriction) throw badRequest(`invalid password policy: ${problem}: correct or remove it`);
      warn(problem);
    });
    tx.put(recordKey(namespace, name), encodeJson(policy));
  }

  delete(tx: Transaction, namespace: NamespaceRef, name: string): void {
    tx.delete(recordKey(namespace, name));
  }

  /**
   * Makes a password by the policy of that name, without one by Vault's default: 20 letters, digits and `-`, at least
   * one of each kind.
   *
   * @throws RequestError `bad-request` if there is no policy of that name
   */
  async generate(namespace: NamespaceRef, name = ''): Promise<string> {
    if (name === '') return generatePassword(DEFAULT_PASSWORD_POLICY, this.#deps.random);
    const policy = await this.#deps.backend.getParsed(recordKey(namespace, name), parseRecord);
    if (!policy) throw badRequest(`no password policy found: "${name}"`);
    return generatePassword(policy, this.#deps.random);
  }
}

/** The writer of the policy was told which parts have no effect. */
const parseRecord = (bytes: Uint8Array): PasswordPolicy =>
  parsePasswordPolicy((parseFrozen(bytes) as StoredPasswordPolicy).text, () => undefined);

const recordsOf = ({ id }: NamespaceRef): string => `${placeOf(id)}${PASSWORD_POLICIES}${id}/`;

/** Names are one segment, whatever they hold. */
const recordKey = (namespace: NamespaceRef, name: string): string =>
  recordsOf(namespace) + Buffer.from(name).toString('base64url');
