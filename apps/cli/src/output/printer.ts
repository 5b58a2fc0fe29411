import type { ApiResponse } from '@coffer/api-client';
import { UsageError } from '../flags.ts';
import { goValue } from './go-value.ts';
import { prettyJson, sortedMaps } from '@coffer/go-encodings';
import { cell, enveloped, secretJson, secretRows } from './secret.ts';
import type { Streams } from './streams.ts';
import { titledTable } from './table.ts';

export type Format = 'table' | 'json' | 'yaml' | 'pretty' | 'raw';

/** Prints results in the format that was asked for. */
export class Printer {
  readonly format: Format;
  readonly field: string | undefined;
  readonly #streams: Streams;
  readonly #received = new Set<string>();
  readonly #warned = new Set<string>();
  /** By accessor. */
  readonly #held = new Map<string, string>();
  readonly #yaml: ((value: unknown) => string) | undefined;
  #isMuted = false;
  #hasShownWrapping = false;
  #withholdsSuccess = false;

  /** @param yaml writes YAML; it is loaded only where it is asked for, since its library is most of the program */
  constructor(
    format: Format,
    field: string | undefined,
    streams: Streams,
    yaml: ((value: unknown) => string) | undefined,
  ) {
    this.format = format;
    this.field = field;
    this.#streams = streams;
    this.#yaml = yaml;
  }

  /** Drops all further output, except the server's warnings and a response with a wrapping token. */
  mute(): void {
    this.#isMuted = true;
  }

  unmute(): void {
    this.#isMuted = false;
  }

  /** Whether a response with a wrapping token was printed. */
  get hasShownWrapping(): boolean {
    return this.#hasShownWrapping;
  }

  get isMuted(): boolean {
    return this.#isMuted;
  }

  /** The command will fail, so later lines say what it has changed without calling that a success. */
  withholdSuccess(): void {
    this.#withholdsSuccess = true;
  }

  /** A line for people. */
  line(text: string): void {
    this.text(`${this.#withholdsSuccess ? text.replace(/^Success! ?/, '') : text}\n`);
  }

  /** Without a line end. */
  text(text: string): void {
    if (!this.#isMuted) this.#streams.out(text);
  }

  /** Pending warnings come first: the text may be a preview that the user is about to confirm. */
  error(text: string): void {
    this.flushWarnings();
    if (!this.#isMuted) this.#streams.err(`${text}\n`);
  }

  /** Any value in JSON or YAML. @returns whether that was asked for @throws UsageError for other formats */
  value(value: unknown): boolean {
    switch (this.format) {
      case 'json':
        this.line(prettyJson(value));
        return true;
      case 'yaml':
        this.line(this.#inYaml(value));
        return true;
      case 'pretty':
        throw new UsageError('Could not parse output: cannot use the pretty formatter for this type');
      case 'raw':
        throw new UsageError('This command does not support the -format=raw option.');
      case 'table':
        return false;
    }
  }

  #inYaml(value: unknown): string {
    if (!this.#yaml) throw new Error('YAML output was requested, but no YAML writer is loaded');
    return this.#yaml(value);
  }

  /** An answer, or one field of it. @returns the exit code */
  secret(answer: ApiResponse): number {
    const wasMuted = this.#isMuted;
    if (answer.wrap_info) {
      this.#isMuted = false;
      this.#hasShownWrapping = true;
    }
    const code = this.#secret(enveloped(answer));
    this.#isMuted = wasMuted;
    return code;
  }

  #secret(response: ApiResponse): number {
    if (this.field !== undefined) return this.fieldOf(response, this.field);
    if (this.format === 'json' || this.format === 'yaml') {
      this.value(secretJson(response));
      this.#held.delete(response.wrap_info?.accessor ?? '');
      this.#omitWarnings(response);
      return 0;
    }
    if (this.format === 'pretty' || this.format === 'raw') {
      this.value(response);
      return 0;
    }
    const rows = secretRows(response);
    if (rows.length > 0) this.line(titledTable(['Key', 'Value'], rows));
    return 0;
  }

  /**
   * The client calls it for every response, so commands do not. In JSON and YAML the warnings wait for the end of the
   * command: its output may contain them, and scripts parse both streams as one document.
   */
  warn(warnings: readonly string[]): void {
    for (const warning of warnings) this.#received.add(warning);
    if (this.format !== 'json' && this.format !== 'yaml') this.flushWarnings();
  }

  /** Says how to collect a held request. Like a warning, it is omitted if the response is printed in JSON or YAML. */
  held(accessor: string, advice: string): void {
    this.#held.set(accessor, advice);
    this.warn([]);
  }

  /** Prints the warnings that no output has shown yet, on standard error. */
  flushWarnings(): void {
    for (const advice of this.#held.values()) this.#streams.err(`${advice}\n\n`);
    this.#held.clear();
    const unseen = [...this.#received].filter((warning) => !this.#warned.has(warning));
    if (unseen.length === 0) return;
    for (const warning of unseen) this.#warned.add(warning);
    const items = unseen.map((warning) => `  * ${wrap(warning)}`).join('\n\n');
    this.#streams.err(`WARNING! The following warnings were returned from Vault:\n\n${items}\n\n`);
  }

  /** A response in JSON or YAML, or a part that was selected from it, comes without text on standard error. */
  #omitWarnings(response: ApiResponse): void {
    for (const warning of response.warnings ?? []) this.#warned.add(warning);
  }

  /** One field, without a line end. @returns the exit code */
  fieldOf(answer: ApiResponse, field: string): number {
    this.#omitWarnings(answer);
    return this.plainField(field, fieldValue(enveloped(answer), field));
  }

  /** @returns the exit code: 1 where there is no such value */
  plainField(field: string, value: unknown): number {
    if (value === undefined || value === null) {
      this.error(`Field "${field}" not present in secret`);
      return 1;
    }
    const { exact } = this.#streams;
    if (this.format === 'json') exact(prettyJson(sortedMaps(value)));
    else if (this.format === 'yaml') exact(`${this.#inYaml(value)}\n`);
    else if (this.format !== 'pretty') exact(goValue(value));
    return 0;
  }

  /** Names below a path, in their order. @returns the exit code */
  keys(response: ApiResponse): number {
    const keys = (response.data?.keys ?? []) as readonly unknown[];
    this.#omitWarnings(response);
    if (this.value(keys)) return 0;
    if (keys.length === 0) return 0;
    this.line(
      titledTable(
        ['Keys'],
        keys
          .map(String)
          .sort()
          .map((key) => [key]),
      ),
    );
    return 0;
  }

  /** As `keys`, with what the server tells of each (`key_info`); in JSON, the whole answer. @returns the exit code */
  detailedKeys(response: ApiResponse): number {
    const info = response.data?.key_info as Readonly<Record<string, Readonly<Record<string, unknown>>>> | undefined;
    if (this.format === 'json') return this.secret(response);
    if (this.format !== 'table' || !info || Object.keys(info).length === 0) return this.keys(response);
    const keys = ((response.data?.keys ?? []) as readonly unknown[]).map(String).sort();
    const headers = [...new Set(keys.flatMap((key) => Object.keys(info[key] ?? {})))].sort();
    const rows = keys.map((key) => [
      key,
      ...headers.map((header) => {
        const value = info[key]?.[header];
        return value === undefined ? '' : cell(header, value);
      }),
    ]);
    if (rows.length > 0) this.line(titledTable(['Keys', ...headers], rows));
    return 0;
  }
}

/** Long warnings on lines of their own. */
function wrap(text: string): string {
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(' ')) {
    if (line !== '' && line.length + 1 + word.length > 72) {
      lines.push(line);
      line = word;
    } else line = line === '' ? word : `${line} ${word}`;
  }
  return [...lines, line].join('\n  ');
}

/** What Vault's clients find under a name: an answer that logs in or is wrapped has other names than data. */
function fieldValue(response: ApiResponse, field: string): unknown {
  const { auth, wrap_info: wrap } = response;
  const data = response.data ?? {};
  const envelope: Readonly<Record<string, unknown>> = auth
    ? {
        token: auth.client_token,
        token_accessor: auth.accessor,
        token_duration: auth.lease_duration,
        token_renewable: auth.renewable,
        token_policies: auth.token_policies ?? [],
        identity_policies: auth.identity_policies ?? [],
        policies: auth.policies ?? [],
      }
    : wrap
      ? {
          wrapping_token: wrap.token,
          wrapping_accessor: wrap.accessor,
          wrapping_token_ttl: wrap.ttl,
          wrapping_token_creation_time: wrap.creation_time,
          wrapping_token_creation_path: wrap.creation_path,
          wrapped_accessor: wrap.wrapped_accessor ?? '',
        }
      : {
          lease_duration: response.lease_duration ?? 0,
          lease_id: response.lease_id ?? '',
          request_id: response.request_id ?? '',
          renewable: response.renewable ?? false,
          refresh_interval: response.lease_duration ?? 0,
          data: Object.hasOwn(data, 'data') ? data.data : data,
        };
  if (Object.hasOwn(envelope, field)) return envelope[field];
  return Object.hasOwn(data, field) ? data[field] : undefined;
}
