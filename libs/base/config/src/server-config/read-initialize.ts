import { itemsOnce } from '@coffer/hcl';
import type { HclItem, HclObject, HclValue, Position } from '@coffer/hcl';
import { SEED_OPERATIONS, SEED_TYPES } from './initialize-config.ts';
import type { SeedRequest, SeedSource, SeedValue, SourcedValue } from './initialize-config.ts';
import { BlockReader } from './reader.ts';

const NAME = /^[A-Za-z_][A-Za-z0-9_-]*$/;

/**
 * `initialize "…" { request "…" { … } }`, in the order of the file: what a new cluster does before anybody else.
 * Nothing in them is passed over: one misspelt member would leave a cluster half made.
 *
 * @param known names of requests in earlier files
 * @throws ConfigError
 */
export function readInitialize(file: string, reader: BlockReader, known: ReadonlySet<string>): readonly SeedRequest[] {
  const names = new Set(known);
  const outer = new Set([...known].map((name) => name.split('/')[0]));
  return reader.typedBlocks('initialize').flatMap((block) => {
    checkName(reader, 'initialize', block.type, block.at, outer);
    const inner = new BlockReader(file, block.body);
    const requests = inner.typedBlocks('request').map(({ type, body, at }) => {
      const name = `${block.type}/${type}`;
      const own = new Set([...names].map((taken) => taken.slice(block.type.length + 1)));
      checkName(inner, 'request', type, at, own);
      const request = new SeedReader(file, name, names).request(body, at);
      names.add(name);
      return request;
    });
    refuseRest(inner, 'initialize', 'request "…" { … } blocks only');
    return requests;
  });
}

function checkName(
  reader: BlockReader,
  kind: string,
  name: string,
  at: Position,
  taken: Set<string | undefined>,
): void {
  if (!NAME.test(name))
    throw reader.error(at, `${kind}: expected a name of letters, digits, _ and -: ${kind} "…" { … }`);
  if (taken.has(name)) throw reader.error(at, `${kind} "${name}": expected a unique name`);
  taken.add(name);
}

function refuseRest(reader: BlockReader, kind: string, expected: string): void {
  const [unknown] = reader.rest();
  if (unknown) throw reader.error(unknown.position, `${kind}: "${unknown.key}" is unknown: expected ${expected}`);
}

/** Reads one request. Its methods throw ConfigError. */
class SeedReader {
  readonly #file: string;
  readonly #name: string;
  /** Requests that are made before. */
  readonly #earlier: ReadonlySet<string>;

  constructor(file: string, name: string, earlier: ReadonlySet<string>) {
    this.#file = file;
    this.#name = name;
    this.#earlier = earlier;
  }

  request(body: HclObject, at: Position): SeedRequest {
    const reader = new BlockReader(this.#file, body);
    const member = (name: string): HclItem | undefined => {
      if (!reader.has(name)) return undefined;
      return body.items.find(({ key }) => key === name);
    };
    const operation = reader.word('operation', SEED_OPERATIONS);
    if (!operation) throw reader.error(at, 'request: expected an operation, such as operation = "update"');
    const path = member('path');
    if (!path) throw reader.error(at, 'request: expected path = "…"');
    const token = member('token');
    const data = member('data');
    if (data && data.value.kind !== 'object') throw reader.error(data.value.at, 'data: expected { … }');
    const mayFail = reader.bool('allow_failure') ?? false;
    refuseRest(reader, 'request', 'operation, path, token, data or allow_failure');
    return {
      name: this.#name,
      operation,
      path: this.#text(path),
      ...(token ? { token: this.#text(token) } : {}),
      data: data?.value.kind === 'object' ? this.#members(data.value) : {},
      mayFail,
      place: { file: this.#file, position: at },
    };
  }

  #text({ key, value }: HclItem): SeedValue {
    const read = this.#value(value);
    if (typeof read === 'string' || isSourced(read)) return read;
    throw new BlockReader(this.#file, { kind: 'object', items: [], at: value.at }).error(
      value.at,
      `${key}: expected a string`,
    );
  }

  #members(object: HclObject): Readonly<Record<string, SeedValue>> {
    return Object.fromEntries(itemsOnce(object, this.#file).map(({ key, value }) => [key, this.#value(value)]));
  }

  #value(value: HclValue): SeedValue {
    switch (value.kind) {
      case 'string':
      case 'number':
      case 'bool':
        return value.value;
      case 'null':
        return null;
      case 'list':
        return value.items.map((item) => this.#value(item));
      case 'object':
        return value.items.some(({ key }) => key === 'eval_source')
          ? this.#sourced(value)
          : { members: this.#members(value) };
    }
  }

  #sourced(object: HclObject): SourcedValue {
    const reader = new BlockReader(this.#file, object);
    const source = reader.word('eval_source', ['env', 'file', 'request', 'response'] as const) ?? 'env';
    const type = reader.word('eval_type', SEED_TYPES) ?? 'string';
    const from = this.#source(reader, source);
    refuseRest(reader, `eval_source = "${source}"`, 'only the attributes of this eval_source');
    return { from, type, place: { file: this.#file, position: object.at } };
  }

  #source(reader: BlockReader, source: SeedSource['source']): SeedSource {
    if (source === 'env')
      return { source, variable: need(reader, 'env_var'), isRequired: reader.bool('require_present') ?? false };
    if (source === 'file') return { source, path: need(reader, 'path') };
    const request = need(reader, `${source}_name`);
    const of = `${reader.text('initialize_name') ?? this.#name.split('/')[0] ?? ''}/${request}`;
    if (!this.#earlier.has(of))
      throw reader.error(reader.position(`${source}_name`), `${source}_name: expected an earlier request, not "${of}"`);
    const selector = reader.texts('field_selector') ?? [];
    if (selector.length === 0) throw reader.error(reader.at, 'field_selector: expected ["data", "…"]');
    return { source, of, selector };
  }
}

function need(reader: BlockReader, name: string): string {
  const text = reader.text(name);
  if (!text) throw reader.error(reader.at, `expected ${name} = "…"`);
  return text;
}

export const isSourced = (value: SeedValue): value is SourcedValue =>
  typeof value === 'object' && value !== null && 'from' in value;
