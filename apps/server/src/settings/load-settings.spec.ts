import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { loadSettings, sealsOf } from './load-settings.ts';
import { parseServerFlags } from './server-flags.ts';
import type { ServerSettings } from './settings.ts';

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'coffer-settings-'));
});

afterEach(() => {
  rmSync(folder, { recursive: true, force: true });
});

function settingsOf(lines: string, ofListener = ''): ServerSettings {
  const file = join(folder, 'coffer.hcl');
  writeFileSync(
    file,
    `storage "raft" {\n path = "${join(folder, 'data')}"\n node_id = "n"\n${lines}\n}\n` +
      'listener "tcp" {\n address = "127.0.0.1:8200"\n tls_disable = true\n' +
      `${ofListener}\n}\n`,
  );
  return loadSettings(parseServerFlags([`-config=${file}`], {}), {});
}

it('seals are read anew, with their cautions, whatever is wrong with a listener', () => {
  const file = join(folder, 'coffer.hcl');
  const missing = join(folder, 'none.pem');
  writeFileSync(
    file,
    `storage "inmem" {}
listener "tcp" {
  tls_cert_file = "${missing}"
  tls_key_file = "${missing}"
}
seal "awskms" {
  kms_key_id = "a"
  endpoint = "http://kms.example"
}`,
  );
  const flags = parseServerFlags([`-config=${file}`], {});
  expect(() => loadSettings(flags, {})).toThrow(missing);
  const cautions: string[] = [];
  expect(sealsOf(flags, (caution) => void cautions.push(caution), {})).toMatchObject([{ type: 'awskms' }]);
  expect(cautions).toEqual([expect.stringContaining('has no TLS')]);
});

it('the configuration that operators are shown has no secret of it', () => {
  const file = join(folder, 'coffer.hcl');
  writeFileSync(
    file,
    `storage "postgresql" { connection_url = "postgres://u:canary@127.0.0.1:1/x" }
listener "tcp" {
  address = "127.0.0.1:8200"
  tls_disable = true
}
seal "transit" {
  address = "https://seal.example"
  token = "canary"
  key_name = "k"
  mount_path = "transit/"
}
telemetry {
  otlp_endpoint = "http://127.0.0.1:4318"
  otlp_headers = { "x-api-key" = "canary" }
}
api_addr = "http://127.0.0.1:8200"`,
  );
  const { sanitized } = loadSettings(parseServerFlags([`-config=${file}`], {}), {});
  expect(sanitized).toMatchObject({ storage: { type: 'postgresql' }, seals: [{ type: 'transit' }] });
  expect(JSON.stringify(sanitized)).not.toContain('canary');
});

describe('the largest body', () => {
  it.each([
    ['', '', 33_554_432],
    ['max_entry_size = 2097152', '', 33_554_432],
    ['', 'max_request_size = 1000', 1000],
    ['', 'max_request_size = -1', Number.POSITIVE_INFINITY],
  ])('with %j and %j is %s', (ofStorage, ofListener, bodyBytesMax) => {
    expect(settingsOf(ofStorage, ofListener).listeners[0]?.handler).toMatchObject({ bodyBytesMax });
  });
});

it('accepts as many JSON members as max_json_token allows tokens', () => {
  const membersMaxOf = (tokens: number): number | undefined =>
    settingsOf('', `max_json_token = ${String(tokens)}`).listeners[0]?.handler.jsonLimits?.membersMax;
  expect([1000, 2_000_000].map(membersMaxOf)).toEqual([500_000, 2_000_000]);
});

describe('the length of the log', () => {
  it.each([
    ['', 20_000],
    ['trailing_logs = 0', 20_000],
    ['trailing_logs = 500', 500],
    ['snapshot_threshold = 300', 10_300],
    ['trailing_logs = 500\n snapshot_threshold = 300', 800],
  ])('with %j is %s entries', (lines, logEntriesMax) => {
    expect(settingsOf(lines).storage).toMatchObject({ logEntriesMax });
  });

  it('takes the largest entry, and names what has no effect', () => {
    const { storage, notes } = settingsOf('max_entry_size = 2097152\n snapshot_interval = "5m"');
    expect(storage).toMatchObject({ entryBytesMax: 2097152 });
    expect(notes).toEqual([expect.stringContaining('"snapshot_interval" is ignored')]);
  });
});

describe('the environment', () => {
  function loaded(env: Record<string, string>, mode = 0o644): ServerSettings {
    const file = join(folder, 'coffer.hcl');
    writeFileSync(
      file,
      'storage "inmem" {}\nlistener "unix" {}\nlistener "tcp" { address = "[::1]:10" tls_disable = 1 }',
    );
    chmodSync(file, mode);
    return loadSettings({ configPaths: [folder] }, env);
  }

  it('leaves the addresses to the first TCP listener', () => {
    const addresses = { apiAddress: 'http://[::1]:10', clusterAddress: 'https://[::1]:11' };
    expect(loaded({})).toMatchObject({ ...addresses, clusterListenAddress: '[::1]:11', ui: false });
  });

  it('may hold address templates and VAULT_UI', () => {
    const host = '{{ GetAllInterfaces | include "network" "127.0.0.1/8" | attr "address" }}';
    const settings = loaded({ VAULT_API_ADDR: `http://${host}:1`, VAULT_CLUSTER_ADDR: `${host}:2`, VAULT_UI: 'true' });
    expect(settings).toMatchObject({
      apiAddress: 'http://127.0.0.1:1',
      clusterAddress: 'https://127.0.0.1:2',
      ui: true,
    });
    expect(() => loaded({ VAULT_API_ADDR: 'http://{{ x }}' })).toThrow('VAULT_API_ADDR: invalid address template');
  });

  it('may ask that only the owner can change the configuration', () => {
    const env = { VAULT_ENABLE_FILE_PERMISSIONS_CHECK: 'true' };
    expect(() => loaded(env)).not.toThrow();
    expect(() => loaded({}, 0o664)).not.toThrow();
    expect(() => loaded(env, 0o664)).toThrow('expected no write permission for group or others');
    expect(() => loaded({ VAULT_ENABLE_FILE_PERMISSIONS_CHECK: 'sure' })).toThrow('expected true or false');
  });
});
