import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loadAgentConfig } from './load-agent-config.ts';
import type { AgentConfig } from './agent-config.ts';

describe('the configuration of an agent', () => {
  let folder: string;
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'agent-config-'));
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  const loaded = (text: string, kind: 'agent' | 'proxy' = 'agent'): AgentConfig => {
    writeFileSync(join(folder, 'a.hcl'), text);
    return loadAgentConfig([join(folder, 'a.hcl')], kind);
  };
  const APPROLE = 'method "approle" { config = { role_id_file_path = "r" } }';

  it('names a type of AWS that there is not', () => {
    expect(() => loaded('auto_auth { method "aws" { config = { type = "lambda" } } }')).toThrow(/a.hcl:1:.*iam.*ec2/);
  });

  it('is read as it is written for Vault', () => {
    const config = loaded(`
      vault { address = "http://vault:8200" retry { num_retries = -1 } }
      auto_auth {
        method "kubernetes" { mount_path = "auth/k8s/" config = { role = "app" } }
        sink "file" { config = { path = "/t" } }
        sinks { sink "file" { wrap_ttl = "5m" config = { path = "/u" mode = 0600 } } }
      }
      cache { use_auto_auth_token = true }
      listener "tcp" { address = "127.0.0.1:8100" tls_disable = true }
      template { source = "/a.tpl" destination = "/a" perms = 0640 command = "reload" }
      template { contents = "x" destination = "/b" perms = "0600" exec { command = ["a", "b"] timeout = "5s" } }`);
    expect(config).toMatchObject({
      server: { VAULT_ADDR: 'http://vault:8200' },
      method: { type: 'kubernetes', mountPath: 'k8s', config: { role: 'app' } },
      sinks: [
        { path: '/t', mode: 0o640 },
        { path: '/u', mode: 0o600, wrapTtl: '300s' },
      ],
      caches: true,
      useToken: 'yes',
      listeners: [{ address: '127.0.0.1:8100', isUnix: false }],
      templates: [
        { source: '/a.tpl', mode: 0o640, command: ['reload'] },
        { contents: 'x', mode: 0o600, command: ['a', 'b'], commandTimeoutSeconds: 5 },
      ],
      templateSettings: { retriesMax: 0 },
      notes: [],
    });
  });

  it('may be JSON, as programs that start agents write it', () => {
    const config = loaded(
      JSON.stringify({
        auto_auth: {
          method: { type: 'kubernetes', mount_path: 'auth/kubernetes', config: { role: 'app', token_path: '/p' } },
          sink: [{ type: 'file', config: { path: '/home/token' } }],
        },
        exit_after_auth: true,
        pid_file: '/home/.pid',
        vault: { address: 'http://vault:8200' },
        template: [{ destination: '/s', contents: 'x', left_delimiter: '{{', right_delimiter: '}}' }],
        template_config: { exit_on_retry_failure: true },
      }),
    );
    expect(config).toMatchObject({
      exitAfterAuth: true,
      method: { type: 'kubernetes', config: { role: 'app', token_path: '/p' } },
      sinks: [{ path: '/home/token' }],
      templates: [{ destination: '/s' }],
      templateSettings: { exitsOnRetryFailure: true },
      notes: [],
    });
  });

  it('adds up the files of a folder', () => {
    const both = join(folder, 'both');
    rmSync(join(folder, 'a.hcl'), { force: true });
    const files = [
      ['1.hcl', `auto_auth { ${APPROLE} }\ntemplate_config { static_secret_render_interval = "7s" }`],
      ['2.hcl', 'template { contents = "a" destination = "/a" }'],
      ['3.json', '{"template":[{"contents":"b","destination":"/b"}]}'],
    ] as const;
    for (const [name, text] of files) writeFileSync(`${both}-${name}`, text);
    const config = loadAgentConfig([folder], 'agent');
    expect(config.templates.map(({ destination }) => destination)).toEqual(['/a', '/b']);
    expect(config.templateSettings.staticIntervalSeconds).toBe(7);
    for (const [name] of files) rmSync(`${both}-${name}`);
  });

  it('tells of members that it does not know, with their place', () => {
    const { notes } = loaded(
      `auto_auth {\n ${APPROLE}\n}\nlistener "tcp" { tls_disable = true\n magic = 1 }\nstanza {}`,
    );
    expect(notes.map(({ key, position }) => `${key} ${String(position.line)}`)).toEqual(['magic 5', 'stanza 6']);
  });

  it('tells of members that do nothing, wherever they are', () => {
    const { notes, templates } = loaded(`
      auto_auth {
        method "aws" { config = { credential_poll_interval = 60 } }
      }
      template { contents = "a" destination = "/a" wait { min = "2s" } }
      template { contents = "a" destination = "/b" wait { min = "2s" max = "3s" } }
      template { contents = "a" destination = "/c" wait = "2s" }
      template { contents = "a" destination = "/d" wait = "2s:1m" }`);
    expect(notes.map(({ key, kind }) => `${key} ${kind}`).sort()).toEqual(['credential_poll_interval not-in-effect']);
    expect(templates).toMatchObject([
      { waitSeconds: 2, waitSecondsMax: 8 },
      { waitSeconds: 2, waitSecondsMax: 3 },
      { waitSeconds: 2, waitSecondsMax: 8 },
      { waitSeconds: 2, waitSecondsMax: 60 },
    ]);
  });

  it.each([
    ['', 'expected an auto_auth or a listener block'],
    ['template { contents = "a" destination = "/a" wait = "2s:soon" }', ':1:53: wait: expected'],
    ['auto_auth {}', ':1:1: auto_auth: expected a method'],
    ['auto_auth { method "x" {} }', ':1:13: method "x": expected one of approle, '],
    ['auto_auth { method "jwt" { config = { role = "a" } } }', 'method "jwt": path is missing in its config'],
    [`auto_auth { ${APPROLE} }`, 'requires a sink, a listener or a template'],
    ['workload_api { address = "a" }', ':1:14: spiffe_id: expected the identity'],
    ['workload_api { spiffe_id = "spiffe://a/b" }', 'address is missing'],
    ['workload_api { address = "a" spiffe_id = "https://a/b" }', ':1:42: spiffe_id: expected'],
    ['workload_api { address = "a" spiffe_id = "spiffe://a/b" }', 'expected jwt_role'],
    ['workload_api { address = "a" spiffe_id = "spiffe://a/b" jwt_role = "r" }', 'requires an auto_auth block'],
    [
      `auto_auth { ${APPROLE} }\ntemplate { contents = "a" source = "b" destination = "c" }`,
      ':2:1: template: expected exactly one of',
    ],
    [
      `auto_auth { ${APPROLE} }\ntemplate { contents = "a" destination = "c" perms = 999 }`,
      ':2:53: perms: expected octal',
    ],
    [`auto_auth { ${APPROLE} }\nenv_template "A" { contents = "a" }`, 'env_template: requires an exec block'],
    ['listener "tcp" {}', 'expected tls_cert_file and tls_key_file'],
    ['listener "udp" {}', 'listener "udp": expected "tcp" or "unix"'],
    ['listener "tcp" { tls_disable = true }\napi_proxy { use_auto_auth_token = true }', 'requires an auto_auth block'],
    ['template { contents = "a" destination = "c" }', 'template: requires an auto_auth block'],
  ])('says what is wrong: %j', (text, message) => {
    expect(() => loaded(text)).toThrow(message);
  });

  it('has no templates for a proxy', () => {
    const text = 'listener "tcp" { tls_disable = true }\ntemplate { contents = "a" destination = "c" }';
    expect(loaded(text, 'proxy')).toMatchObject({ templates: [], notes: [{ key: 'template' }] });
  });
});
