import { parseServerConfig } from './load-server-config.ts';
import type { ServerConfig } from './server-config.ts';

const top = (text: string): ServerConfig =>
  parseServerConfig(`${text}\nstorage "inmem" {}\nlistener "tcp" { tls_disable = true }`, 'f.hcl');

describe('telemetry', () => {
  const plain = { dogstatsdTags: [], otlpHeaders: {}, isNamed: true, filters: [], allowsOthers: true };

  it('says who is told, and what', () => {
    expect(top('telemetry { statsd_address = "statsd:8125" }').telemetry).toEqual({
      ...plain,
      statsdAddress: 'statsd:8125',
    });
    const config = top(`telemetry {
      statsd_address = ""
      dogstatsd_addr = "datadog:8125"
      dogstatsd_tags = ["vault_cluster:prod", "blue"]
      otlp_endpoint = "https://collector:4318/"
      otlp_headers = { "X-Key" = "k" }
      disable_hostname = true
      metrics_prefix = "coffer"
      maximum_gauge_cardinality = 7
      prefix_filter = ["-coffer.expire", "+coffer.expire.num_leases"]
      filter_default = false
      usage_gauge_period = "none"
      frob = 1
    }`);
    expect(config.telemetry).toEqual({
      dogstatsdAddress: 'datadog:8125',
      dogstatsdTags: ['vault_cluster:prod', 'blue'],
      otlpEndpoint: 'https://collector:4318',
      otlpHeaders: { 'x-key': 'k' },
      isNamed: false,
      prefix: 'coffer',
      seriesMax: 7,
      filters: [
        { allows: false, prefix: 'coffer.expire' },
        { allows: true, prefix: 'coffer.expire.num_leases' },
      ],
      allowsOthers: false,
    });
    expect(config.notes).toMatchObject([{ kind: 'unknown', key: 'frob', position: { line: 13, column: 7 } }]);
  });

  it.each([
    ['dogstatsd_addr = "datadog"', '1:30: dogstatsd_addr: expected host:port'],
    ['dogstatsd_tags = ["a|b"]', '1:30: dogstatsd_tags: expected tags such as "environment:production", found "a|b"'],
    ['otlp_endpoint = "collector:4318"', '1:29: otlp_endpoint: expected a URL'],
    ['otlp_endpoint = "http://u:p@collector"', '1:29: otlp_endpoint: expected a URL'],
    ['otlp_headers = { "a b" = "c" }', 'otlp_headers: expected a map of header names to strings'],
    ['otlp_endpoint = "http://collector#a"', '1:29: otlp_endpoint: expected a URL'],
    ['otlp_headers = { a = "b\\n" }', 'otlp_headers: expected printable ASCII on one line as the value of "a"'],
    ['metrics_prefix = "9a"', '1:30: metrics_prefix: expected a letter'],
    ['prefix_filter = ["vault"]', 'prefix_filter: expected "+" or "-" before each prefix, found "vault"'],
  ])('says where %s is wrong, and what was expected', (line, told) => {
    expect(() => top(`telemetry { ${line} }`)).toThrow(told);
  });

  it('is refused with an address without a port, and twice', () => {
    expect(() => top('telemetry { statsd_address = "statsd" }')).toThrow('statsd_address: expected host:port');
    expect(() => top('telemetry {}\ntelemetry {}')).toThrow('expected one telemetry block only');
  });
});
