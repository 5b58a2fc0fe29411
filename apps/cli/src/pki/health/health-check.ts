import { DurationError, parseDuration } from '@coffer/kernel';
import { UsageError } from '../../flags.ts';
import type { Finding } from './finding.ts';
import type { Data, MountReader } from './mount-reader.ts';

/** Something to find out about a PKI mount. */
export interface HealthCheck {
  readonly name: string;
  /** All settings that a configuration may change, with their usual values; `enabled` is true if left out. */
  readonly settings: Data;
  /** @throws Unreadable, ApiError, ConnectionError, X509Error */
  run(mount: MountReader, settings: CheckSettings): Promise<readonly Finding[]>;
}

/** The settings of one check, as the configuration has them. */
export class CheckSettings {
  readonly #check: string;
  readonly #values: Data;

  /** @throws UsageError for a setting that the check does not have */
  constructor(check: HealthCheck, changes: Data) {
    const unknown = Object.keys(changes).find((name) => name !== 'enabled' && !Object.hasOwn(check.settings, name));
    if (unknown !== undefined) throw new UsageError(`unknown configuration option for ${check.name}: ${unknown}`);
    this.#check = check.name;
    this.#values = { ...check.settings, ...changes };
  }

  /** @throws UsageError */
  milliseconds(name: string): number {
    try {
      return Number(parseDuration(String(this.#values[name])) / 1_000_000n);
    } catch (error) {
      if (!(error instanceof DurationError)) throw error;
      throw this.#refuse(name, `expected a duration such as "30d": ${error.message}`);
    }
  }

  /** @throws UsageError */
  count(name: string, max: number): number {
    const value = Number(this.#values[name]);
    if (!Number.isInteger(value) || value < 1 || value > max)
      throw this.#refuse(name, `expected a whole number from 1 to ${String(max)}`);
    return value;
  }

  /** @throws UsageError */
  texts(name: string): readonly string[] {
    const value = this.#values[name];
    if (!Array.isArray(value) || !value.every((item) => typeof item === 'string'))
      throw this.#refuse(name, 'expected a list of strings');
    return value;
  }

  /** @throws UsageError */
  isEnabled(byDefault: boolean): boolean {
    const value = this.#values['enabled'] ?? byDefault;
    if (typeof value !== 'boolean') throw this.#refuse('enabled', 'expected true or false');
    return value;
  }

  #refuse(name: string, why: string): UsageError {
    return new UsageError(`Failed to build health check configuration: ${this.#check}.${name}: ${why}`);
  }
}
