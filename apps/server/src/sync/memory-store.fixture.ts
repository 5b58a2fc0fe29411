import type { Clock } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { RemoteSecret, SecretStore, SecretWrite, StoreAccess, SyncDestinationType } from '@coffer/sdk';

export interface StoreCall {
  readonly phase: 'before' | 'after';
  readonly method: 'describe' | 'put' | 'remove';
  readonly name: string;
}

interface Stored extends RemoteSecret {
  readonly value: string;
  readonly write?: SecretWrite | undefined;
}

/** A destination without a network. Like a cloud's it has tags and soft deletion, or like GitHub's it has neither. */
export class MemoryStore implements SecretStore, SyncDestinationType {
  readonly secrets = new Map<string, Stored>();
  /** `<method> <name>` of each call that began. */
  readonly calls: string[] = [];
  /** What it throws fails the call. */
  intercept: (call: StoreCall) => unknown = () => undefined;
  access: StoreAccess | undefined;
  /** What `put` returns as `incomplete`. */
  incomplete: string | undefined;
  /** As AWS and Google: a `put` that fails has changed the owner tag already. */
  tagsFirst = false;
  readonly #clock: Clock;
  readonly #hasTags: boolean;
  #versions = 0;

  constructor(clock: Clock, hasTags: boolean) {
    this.#clock = clock;
    this.#hasTags = hasTags;
  }

  get values(): Record<string, string> {
    const live = [...this.secrets].filter(([, { isDeleted }]) => !isDeleted);
    return Object.fromEntries(live.map(([name, { value }]) => [name, value]));
  }

  /** Without `write`, as someone else would. */
  plant(name: string, value: string, write?: SecretWrite): Stored {
    const before = this.secrets.get(name);
    const identity = this.#hasTags
      ? { owner: write?.owner ?? before?.owner }
      : { createdMs: before?.createdMs ?? this.#clock.nowMs() };
    const stored = { value, write, version: String(++this.#versions), ...identity };
    this.secrets.set(name, stored);
    return stored;
  }

  normalizeName(name: string): string {
    return name.toLowerCase().replaceAll(/[^a-z\d]/g, '-');
  }

  checkValue(value: string): void {
    if (value.length > 100) throw badRequest('the value is too large');
  }

  connect(_settings: unknown, access: StoreAccess): SecretStore {
    this.access = access;
    return this;
  }

  describe(name: string): Promise<RemoteSecret | undefined> {
    return this.#call('describe', name, () => this.secrets.get(name));
  }

  put(name: string, write: SecretWrite): Promise<RemoteSecret> {
    const stored = this.secrets.get(name);
    if (stored) this.secrets.set(name, { ...stored, isDeleted: false, ...(this.tagsFirst && { owner: write.owner }) });
    return this.#call('put', name, () => ({ ...this.plant(name, write.value, write), incomplete: this.incomplete }));
  }

  remove(name: string): Promise<void> {
    return this.#call('remove', name, () => {
      const stored = this.secrets.get(name);
      if (stored && this.#hasTags) this.secrets.set(name, { ...stored, isDeleted: true });
      else this.secrets.delete(name);
    });
  }

  close(): void {
    this.access = undefined;
  }

  async #call<T>(method: StoreCall['method'], name: string, apply: () => T): Promise<T> {
    this.calls.push(`${method} ${name}`);
    await this.intercept({ phase: 'before', method, name });
    const result = apply();
    await this.intercept({ phase: 'after', method, name });
    return result;
  }
}
