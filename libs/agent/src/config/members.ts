import { BlockReader, readTelemetry } from '@coffer/config';
import type { Block, ConfigNote, TelemetryConfig } from '@coffer/config';

const OCTAL = /^0?[0-7]{3,4}$/;

/** Reads blocks of one file, and keeps what nobody asked for. All its methods throw ConfigError. */
export class FileReader {
  readonly top: BlockReader;
  readonly #file: string;
  readonly notes: ConfigNote[] = [];

  constructor(file: string, body: Block['body']) {
    this.#file = file;
    this.top = new BlockReader(file, body);
  }

  /** Reads a block; all members that `read` does not ask for are noted. */
  in<T>(block: Pick<Block, 'body'>, read: (reader: BlockReader) => T): T {
    const reader = new BlockReader(this.#file, block.body);
    const result = read(reader);
    this.notes.push(...reader.rest());
    return result;
  }

  /** `telemetry`, as a server has it. */
  telemetry(): TelemetryConfig | undefined {
    const { telemetry, notes } = readTelemetry(this.#file, this.top);
    this.notes.push(...notes);
    return telemetry;
  }

  /** The one block of a name. */
  only(reader: BlockReader, name: string): Block | undefined {
    const [first, second] = reader.blocks(name);
    if (second) throw reader.error(second.at, `${name}: expected one block only`);
    return first;
  }

  /** `name "type" { … }`, `name { type = "type" … }`, and `"name": { "type": { … } }` of JSON. */
  typed(reader: BlockReader, name: string): readonly Block[] {
    return reader.blocks(name).flatMap((block) => {
      if (block.type !== '') return [block];
      const own = new BlockReader(this.#file, block.body).text('type');
      if (own !== undefined) return [{ ...block, type: own }];
      const [only, ...more] = block.body.items;
      if (only?.value.kind !== 'object' || more.length > 0)
        throw reader.error(block.at, `${name}: expected a type: ${name} "…" { … }`);
      return [{ type: only.key, body: only.value, at: only.at }];
    });
  }
}

/** `0640`, as a number of HCL or a text. */
export function fileMode(reader: BlockReader, name: string): number | undefined {
  const text = reader.text(name);
  if (text === undefined || text === '') return undefined;
  if (!OCTAL.test(text))
    throw reader.error(reader.position(name), `${name}: expected octal permissions such as 0640, found "${text}"`);
  return Number.parseInt(text, 8);
}
