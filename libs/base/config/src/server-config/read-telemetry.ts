import { TELEMETRY_NOT_IN_EFFECT } from './known-members.ts';
import { optional, readAddress } from './read-listener.ts';
import { BlockReader } from './reader.ts';
import type { ConfigNote } from './reader.ts';
import type { TelemetryConfig } from './server-config.ts';

const ANY = { min: 0, max: Number.MAX_SAFE_INTEGER };

/** `telemetry`: what is measured, and who is told. @throws ConfigError */
export function readTelemetry(
  file: string,
  reader: BlockReader,
): { readonly telemetry?: TelemetryConfig; readonly notes: readonly ConfigNote[] } {
  const [first, second] = reader.blocks('telemetry');
  if (second) throw reader.error(second.at, 'expected one telemetry block only');
  if (!first) return { notes: [] };
  const block = new BlockReader(file, first.body);
  const telemetry: TelemetryConfig = {
    ...optional('statsdAddress', readReceiver(block, 'statsd_address')),
    ...optional('statsiteAddress', readReceiver(block, 'statsite_address')),
    ...optional('dogstatsdAddress', readReceiver(block, 'dogstatsd_addr')),
    dogstatsdTags: readTags(block),
    ...optional('otlpEndpoint', readEndpoint(block)),
    otlpHeaders: readPairs(block, 'otlp_headers'),
    isNamed: block.bool('disable_hostname') !== true,
    ...optional('prefix', readPrefix(block)),
    ...optional('seriesMax', block.int('maximum_gauge_cardinality', ANY) || undefined),
    filters: readFilters(block),
    allowsOthers: block.bool('filter_default') ?? true,
  };
  // Prometheus always finds the newest figures, and the usage is counted when it asks.
  block.duration('prometheus_retention_time');
  if (block.text('usage_gauge_period') !== 'none') block.duration('usage_gauge_period');
  return { telemetry, notes: [...block.notInEffect(TELEMETRY_NOT_IN_EFFECT), ...block.rest()] };
}

/** Whether a metric is told, by its whole name. The longest prefix decides; of two, the one that hides. */
export function allowsMetric({ filters, allowsOthers }: TelemetryConfig, name: string): boolean {
  const [rule] = filters
    .filter(({ prefix }) => name.startsWith(prefix))
    .sort((a, b) => b.prefix.length - a.prefix.length || Number(a.allows) - Number(b.allows));
  return rule?.allows ?? allowsOthers;
}

function readReceiver(block: BlockReader, name: string): string | undefined {
  if (block.text(name)?.endsWith(':')) throw block.error(block.position(name), `${name}: expected host:port`);
  return readAddress(block, name);
}

/** Prometheus refuses names that begin with a digit, and StatsD has its own use for `:` and `|`. */
function readPrefix(block: BlockReader): string | undefined {
  const name = 'metrics_prefix';
  const prefix = block.text(name);
  if (!prefix) return undefined;
  if (/^[A-Za-z_][\w.-]*$/.test(prefix)) return prefix;
  throw block.error(block.position(name), `${name}: expected a letter, then letters, digits, "_", "." or "-"`);
}

function readTags(block: BlockReader): readonly string[] {
  const name = 'dogstatsd_tags';
  const tags = block.texts(name) ?? [];
  const wrong = tags.find((tag) => !/^[^\s|,#:][^\s|,#]*$/.test(tag));
  if (wrong !== undefined)
    throw block.error(
      block.position(name),
      `${name}: expected tags such as "environment:production", found "${wrong}"`,
    );
  return tags;
}

function readEndpoint(block: BlockReader): string | undefined {
  const name = 'otlp_endpoint';
  const text = block.text(name);
  if (!text) return undefined;
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (!url || !/^https?:$/.test(url.protocol) || url.username !== '' || /[?#]/.test(text))
    throw block.error(block.position(name), `${name}: expected a URL such as "http://collector:4318"`);
  return text.replace(/\/+$/, '');
}

/** `{ "name" = "value" }`. */
function readPairs(block: BlockReader, name: string): Readonly<Record<string, string>> {
  return Object.fromEntries(
    block.blocks(name).flatMap(({ body }) =>
      body.items.map(({ key, value, at }) => {
        if (value.kind !== 'string' || !/^[A-Za-z0-9-]+$/.test(key))
          throw block.error(at, `${name}: expected a map of header names to strings`);
        if (/[^\t -~]/.test(value.value))
          throw block.error(at, `${name}: expected printable ASCII on one line as the value of "${key}"`);
        return [key.toLowerCase(), value.value];
      }),
    ),
  );
}

function readFilters(block: BlockReader): TelemetryConfig['filters'] {
  const name = 'prefix_filter';
  return (block.texts(name) ?? []).map((rule) => {
    if (!/^[+-]./.test(rule))
      throw block.error(block.position(name), `${name}: expected "+" or "-" before each prefix, found "${rule}"`);
    return { allows: rule.startsWith('+'), prefix: rule.slice(1) };
  });
}
