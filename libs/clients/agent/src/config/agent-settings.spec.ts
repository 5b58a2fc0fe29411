import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { AgentConfig, AgentKind } from './agent-config.ts';
import { loadAgentConfig } from './load-agent-config.ts';

describe("Vault's settings of an agent and a proxy", () => {
  let folder: string;
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'agent-settings-'));
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  const loaded = (text: string, kind: AgentKind = 'agent', env = {}): AgentConfig => {
    writeFileSync(join(folder, 'a.hcl'), text);
    return loadAgentConfig([join(folder, 'a.hcl')], kind, env);
  };
  const METHOD = 'method "token_file" { config = { token_file_path = "t" } }';
  const LISTENER = 'listener "tcp" { tls_disable = true }';
  const AUTH = `auto_auth { ${METHOD} }`;
  const template = (more = ''): string => `${AUTH} template { contents = "a" destination = "a" ${more} }`;

  it.each<[string, AgentKind, string]>([
    [template('prems = "0600"'), 'agent', 'did you mean perms?'],
    [template('error_on_missing_keys = true'), 'agent', 'did you mean error_on_missing_key?'],
    [`auto_auth { ${METHOD} sink "file" { wrap_tll = "1m" config = { path = "s" } } }`, 'agent', 'mean wrap_ttl?'],
    ['listener "tcp" { tls_disable = true require_request_headers = true }', 'proxy', 'mean require_request_header?'],
    ['listener "tcp" { tls_disable = true chroot_namespace = "a" }', 'proxy', '"chroot_namespace" takes no effect'],
    ['listener "tcp" { tls_disable = true tls_require_and_verify_client_cert = true }', 'proxy', 'has no TLS'],
    [`${LISTENER} vault { ca_crt = "ca.pem" }`, 'proxy', 'did you mean ca_cert?'],
  ])('does not start with a protection that it would ignore: %s', (text, kind, error) => {
    expect(() => loaded(text, kind)).toThrow(error);
  });

  it('starts with other unknown keys, and with certificates on a listener without TLS', () => {
    const { notes } = loaded('colour = "red" listener "tcp" { tls_disable = true tls_cert_file = "c" }', 'proxy');
    expect(notes.map(({ key }) => key)).toEqual(['colour']);
  });

  it.each([
    ['416', 0o640, 0],
    ['384', 0o600, 0],
    ['0640', 0o640, 0],
    ['0x1a0', 0o640, 0],
    ['"0640"', 0o640, 0],
    ['"416"', 0o416, 0],
    ['"40"', 0o040, 0],
    ['400', 0o400, 2],
    ['440', 0o440, 2],
    ['444', 0o444, 2],
    ['500', 0o500, 2],
    ['420', 0o644, 0],
    ['436', 0o664, 2],
    ['504', 0o770, 2],
    ['511', 0o777, 2],
    ['600', 0o600, 2],
  ])('reads the mode %s of a sink and a template', (text, mode, warnings) => {
    const config = loaded(`auto_auth { ${METHOD} sink "file" { config = { path = "s" mode = ${text} } } }
      template { contents = "a" destination = "a" perms = ${text} }`);
    expect([config.sinks[0]?.mode, config.templates[0]?.mode, config.warnings.length]).toEqual([mode, mode, warnings]);
  });

  it('takes perms = 0 for none, and the digits of socket_mode for octal', () => {
    expect(loaded(template('perms = 0')).templates[0]?.mode).toBeUndefined();
    expect(loaded('listener "unix" { address = "s" socket_mode = 440 }').listeners[0]?.socketMode).toBe(0o440);
  });

  it.each(['-1', '1.5', '"0o640"', '"8"', 'true'])('rejects the mode %s', (text) => {
    expect(() => loaded(template(`perms = ${text}`))).toThrow('perms: expected octal');
  });

  it('has TLS on a socket with a certificate', () => {
    const { listeners } = loaded('listener "unix" { address = "s" tls_cert_file = "c" tls_key_file = "k" }');
    expect(listeners).toMatchObject([{ tls: { certFile: 'c', keyFile: 'k' } }]);
  });

  it('has a cache beside a template without a listener, but not beside a sink alone', () => {
    expect(loaded(`cache {} ${template()}`).caches).toBe(true);
    expect(() => loaded(`cache {} auto_auth { ${METHOD} sink "file" { config = { path = "s" } } }`)).toThrow(
      'cache: requires a listener or a template',
    );
  });

  it('reads those of templates, with fractions of seconds', () => {
    const config = loaded(`template_config { max_connections_per_host = 5 static_secret_render_interval = "500ms" }
      ${template('uid = 1 gid = 2 error_fatal = false wait = "0.5s:1s" command_timeout = "250ms" exec { command = ["a"] }')}`);
    expect(config).toMatchObject({
      templateSettings: { connectionsMax: 5, staticIntervalSeconds: 0.5 },
      templates: [{ user: '1', group: '2', toleratesErrors: true, waitSeconds: 0.5, commandTimeoutSeconds: 0.25 }],
      notes: [],
    });
    expect(loaded(template('command = "a" exec { timeout = "5s" }')).templates).toMatchObject([
      { command: ['a'], commandTimeoutSeconds: 5 },
    ]);
  });

  it('warns that enforce_consistency does not cover performance secondaries', () => {
    const { warnings } = loaded(`${AUTH} ${LISTENER} api_proxy { enforce_consistency = "always" }`);
    expect(JSON.stringify(warnings)).toMatch(/enforce_consistency.*performance secondary/);
  });

  it('reads those of a proxy', () => {
    const text = `${AUTH} ${LISTENER} api_proxy { prepend_configured_namespace = true }
      vault { retry { num_retries = 3 } }
      cache {
        cache_static_secrets = true
        disable_caching_dynamic_secrets = true
        static_secret_token_capability_refresh_interval = "1m"
        static_secret_token_capability_refresh_behavior = "pessimistic"
      }`;
    expect(loaded(text, 'proxy')).toMatchObject({
      staticCache: { refreshSeconds: 60, isPessimistic: true },
      skipsLeases: true,
      prependsNamespace: true,
      proxyRetriesMax: 3,
      notes: [],
      warnings: [],
    });
    expect(() => loaded(text.replace('pessimistic', 'x'), 'proxy')).toThrow('refresh_behavior: expected one of');
    expect(loaded(text).staticCache).toBeUndefined();
    expect(loaded(text).warnings).toHaveLength(4);
  });

  it('lets the environment say which parts keep no connections', () => {
    const text = `${LISTENER} disable_keep_alives = ["caching"] disable_idle_connections = ["Proxying"]`;
    expect(loaded(text).withoutKeepAlive).toEqual(['proxying', 'caching']);
    expect(loaded(text, 'proxy', { VAULT_PROXY_DISABLE_KEEP_ALIVES: 'auto-auth' }).withoutKeepAlive).toEqual([
      'proxying',
      'auto-auth',
    ]);
  });

  it.each([
    ['method "jwt" { config = { path = "p" role = "r" jwt_read_period = "0.1s" } }', 0.1],
    ['method "ldap" { config = { username = "u" password_file_path = "p" password_read_period = "2s" } }', 2],
    ['method "cert" { config = { reload = true } }', 60],
  ])('looks for new credentials: %s', (method, pollSeconds) => {
    expect(loaded(`auto_auth { enable_reauth_on_new_credentials = true ${method} } ${LISTENER}`)).toMatchObject({
      method: { reauthenticates: true, pollSeconds },
      notes: [],
      warnings: [],
    });
  });

  it.each([
    ['disable_keep_alives = ["x"]', /a.hcl:1:\d+: disable_keep_alives: "x" has no effect/],
    ['cache { cache_static_secrets = true }', /cache_static_secrets: has no effect without/],
    [`auto_auth { enable_reauth_on_new_credentials = true ${METHOD} }`, /no effect with the method token_file/],
    ['auto_auth { method "cert" { config = { reload_period = "1s" } } }', /reload_period: has no effect without/],
  ])('warns: %s', (text, warning) => {
    expect(loaded(`${text} ${LISTENER}`, 'proxy').warnings).toEqual([expect.stringMatching(warning)]);
  });
});
