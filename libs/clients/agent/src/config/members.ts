import { BlockReader, readTelemetry } from '@coffer/config';
import type { Block, ConfigNote, TelemetryConfig } from '@coffer/config';
import { parseGoDuration } from '@coffer/kernel';

const OCTAL = /^0*[0-7]{1,4}$/;
const PERMISSIONS = 0o777;
const WRITABLE_BY_OTHERS = 0o022;
const NANOSECONDS_PER_SECOND = 1e9;

/** Reads blocks of one file, and keeps what nobody asked for. All its methods throw ConfigError. */
export class FileReader {
  readonly top: BlockReader;
  readonly #file: string;
  readonly notes: ConfigNote[] = [];
  readonly warnings: string[] = [];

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

  /** Warns of a member that is accepted, but may not do what its author meant. */
  warn(reader: BlockReader, name: string, text: string): void {
    this.warnings.push(reader.error(reader.position(name), `${name}: ${text}`).message);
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

/** A switch in the `config` of a method. */
export const isOn = (text: string): boolean => !/^(0|f|false)$/i.test(text);

/** Octal digits, whether they are written as a number or as a string. */
export function octalMode(reader: BlockReader, name: string): number | undefined {
  const text = reader.text(name);
  if (text === undefined || text === '') return undefined;
  if (!OCTAL.test(text))
    throw reader.error(reader.position(name), `${name}: expected octal permissions such as 0640, found "${text}"`);
  return Number.parseInt(text, 8);
}

/**
 * A string is octal. A number has its value: `0640` and `416` are the same. One above 511 is no set of permissions, and
 * can only be meant as octal: Vault makes 0130 of `600`, which the group may write and the owner cannot read.
 */
export function fileMode(file: FileReader, reader: BlockReader, name: string): number | undefined {
  const text = reader.text(name);
  if (text === undefined || reader.isText(name) || /^0\d/.test(text)) return octalMode(reader, name);
  const mode = Number(text);
  if (!Number.isInteger(mode) || mode < 0 || mode > PERMISSIONS || isMeantAsOctal(text)) {
    file.warn(reader, name, `${text} is read as octal, where Vault reads it as decimal: write 0${text}`);
    return octalMode(reader, name);
  }
  if (OCTAL.test(text) && mode & WRITABLE_BY_OTHERS)
    file.warn(
      reader,
      name,
      `${text} is decimal for 0${mode.toString(8)}, which lets other users write: for octal, write 0${text}`,
    );
  return mode;
}

/**
 * `440` is meant as octal: as a decimal it lets other users write, and grants all
 * that 0440 does. `436` (0664) and `511` (0777) are decimals.
 */
function isMeantAsOctal(text: string): boolean {
  if (!/^[0-7]{3}$/.test(text)) return false;
  const [decimal, octal] = [Number(text), Number.parseInt(text, 8)];
  return decimal !== PERMISSIONS && (decimal & WRITABLE_BY_OTHERS) !== 0 && (octal & ~decimal) === 0;
}

/** A duration in seconds, with its fraction: "500ms" is not 0. */
export function exactSeconds(reader: BlockReader, name: string): number | undefined {
  const whole = reader.duration(name);
  return whole === undefined ? undefined : withFraction(reader.text(name) ?? '', whole);
}

/** @param whole the whole seconds of the text */
export function withFraction(text: string, whole: number): number {
  const nanoseconds = parseGoDuration(text);
  return nanoseconds === undefined || nanoseconds < 0n ? whole : Number(nanoseconds) / NANOSECONDS_PER_SECOND;
}
