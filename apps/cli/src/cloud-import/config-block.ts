import { BlockReader, ConfigError } from '@coffer/config';
import type { HclObject } from '@coffer/config';
import { messageOf } from '@coffer/kernel';

/** A block of the import configuration. Its methods throw ConfigError. */
export class ConfigBlock extends BlockReader {
  readonly #file: string;

  constructor(file: string, body: HclObject) {
    super(file, body);
    this.#file = file;
  }

  invalid(name: string, reason: string): ConfigError {
    return this.error(this.position(name), `${name}: ${reason}`);
  }

  missing(name: string): never {
    throw this.invalid(name, 'required');
  }

  required(name: string): string {
    return this.text(name) || this.missing(name);
  }

  /** An error of `parse` is reported at the option. */
  parsed<T>(name: string, parse: (text: string) => T): T | undefined {
    const text = this.text(name);
    try {
      return text ? parse(text) : undefined;
    } catch (error) {
      throw this.invalid(name, messageOf(error).replace(`${name}: `, ''));
    }
  }

  exclusive(name: string, other: string): void {
    if (this.text(name) && this.text(other)) throw this.invalid(name, `cannot be combined with ${other}`);
  }

  /** Reads nested blocks, and rejects the options that `read` leaves unread. */
  each<T>(name: string, read: (block: ConfigBlock, label: string) => T): T[] {
    return this.blocks(name).map(({ body, type }) => {
      const block = new ConfigBlock(this.#file, body);
      const result = read(block, type);
      block.rejectUnread(name);
      return result;
    });
  }

  rejectUnread(where: string): void {
    const [unread] = this.rest();
    if (unread) throw new ConfigError(this.#file, unread.position, `${unread.key}: not supported in ${where}`);
  }
}
