/* Describes the parameters of a logged request to Coffer, without their hashes and without needless values. */
import { isRawJson } from '@coffer/kernel';
import { isHashed } from './audit-entry.ts';
import type { AuditEntry } from './audit-entry.ts';
import { isData } from './objects.ts';
import type { Data } from './objects.ts';

/** These are no secrets, and they decide whether a parameter asks for anything. */
const CONSTANTS: readonly unknown[] = ['', 0, '0', '0s', 'false', 'true', false, true, null];
/** The checks look no deeper than `config.user_lockout_config.lockout_threshold`. */
const DEPTH_MAX = 3;
/** A larger object holds the client's own data. */
const MEMBERS_MAX = 250;
/** Each audit device has hashes of its own. */
const KNOWN_HASHES_MAX = 1000;

const WRITES: readonly string[] = ['create', 'update', 'patch'];

/** Coffer only warns of an unknown parameter that is empty or zero, which Terraform sends for each omitted setting. */
export class LoggedParameters {
  /** The constants whose hashes the log has given away. */
  readonly #constants = new Map<unknown, unknown>();

  /** Notes the hashes whose values follow from the entry. */
  learn({ path, operation, data, query, hasFailed, hasUnlimitedToken }: AuditEntry): void {
    if (!WRITES.includes(operation)) for (const name in query) this.#note(data[name], query[name]);
    if (hasFailed || !hasUnlimitedToken || !/(^|\/)auth\/token\/create$/.test(path)) return;
    // Vault rejects an alias at this path. Its CLI and Terraform send both fields.
    this.#note(data.entity_alias, '');
    this.#note(data.num_uses, 0);
  }

  #note(hash: unknown, value: unknown): void {
    if (typeof hash !== 'string' || !isHashed(hash) || !CONSTANTS.includes(value)) return;
    if (!this.#constants.has(hash) && this.#constants.size < KNOWN_HASHES_MAX) this.#constants.set(hash, value);
  }

  /**
   * The member `check` of a request to `sys/import-evaluate`. Each value but a constant is replaced by a number, so
   * requests that differ only in their values are one.
   *
   * @param shown fields whose values are included, if the log has them in plain text
   * @returns undefined if there is nothing to check: Vault has not served the request, or it only reads
   */
  checkOf(entry: AuditEntry, shown: readonly string[] = []): Data | undefined {
    const { operation, mount } = entry;
    if (entry.outcome !== 'allow' || entry.hasFailed) return undefined;
    const isWrite = WRITES.includes(operation);
    const sent = Object.entries(entry.data);
    if (!isWrite && operation !== 'delete' && sent.length === 0) return undefined;
    const numbers = new Map<string, number>();
    const data = sent.map(([name, logged]) => {
      const value = isWrite || !Object.hasOwn(entry.query, name) ? logged : entry.query[name];
      return [name, shown.includes(name) && !isHashed(value) ? value : this.#hide(value, numbers, 1)] as const;
    });
    const query = isWrite ? this.#hide(entry.query, numbers, 0) : {};
    return { data: Object.fromEntries(data), query, mount };
  }

  #hide(logged: unknown, numbers: Map<string, number>, depth: number): unknown {
    const value = this.#constants.get(logged) ?? logged;
    if (CONSTANTS.includes(value)) return value;
    if (Array.isArray(value) && value.length <= 1 && depth < DEPTH_MAX)
      return value.map((item) => this.#hide(item, numbers, depth + 1));
    const members = isData(value) && !isRawJson(value) && depth < DEPTH_MAX ? Object.entries(value) : undefined;
    if (members && members.length <= MEMBERS_MAX)
      return Object.fromEntries(members.map(([name, member]) => [name, this.#hide(member, numbers, depth + 1)]));
    const key = typeof value === 'string' ? value : JSON.stringify(value);
    if (!numbers.has(key)) numbers.set(key, numbers.size);
    return `hidden:${String(numbers.get(key))}`;
  }
}
