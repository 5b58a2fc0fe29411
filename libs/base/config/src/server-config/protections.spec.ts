import { parseServerConfig } from './load-server-config.ts';
import { refuseIgnoredProtections } from './protections.ts';

const TLS = 'tls_cert_file = "c"\ntls_key_file = "k"';

function load(top: string, listener = TLS): void {
  const { notes } = parseServerConfig(`${top}\nstorage "inmem" {}\nlistener "tcp" {\n${listener}\n}`, 'f.hcl');
  refuseIgnoredProtections(notes);
}

describe('a protection without effect', () => {
  it('is named with its place and a remedy', () => {
    expect(() => load('audit "file" "main" { options { file_path = "/a" } }')).toThrow(
      /^f\.hcl:1:1: the protection "audit" takes no effect: .*coffer audit enable/,
    );
  });

  it.each([
    ['sael "awskms" {}', 'did you mean seal?'],
    ['audti "file" {}', 'did you mean audit?'],
    ['max_lease_tll = "1h"', 'did you mean max_lease_ttl?'],
    ['tls_min_version = "tls13"', 'correct, move or remove it'],
    ['user_lockout "all" { lockout_treshold = 3 }', 'did you mean lockout_threshold?'],
    ['unsafe_allow_api_audit_creation = false', 'deny sys/audit'],
    ['listener "unix" {\naddress = "/s"\ntls_require_and_verify_client_cert = true\n}', 'a Unix socket has no TLS'],
  ])('is found at the top level: %s', (top, remedy) => {
    expect(() => load(top)).toThrow(remedy);
  });

  it.each([
    [`${TLS}\nmetrics_only = true`, 'serves the whole API'],
    [`${TLS}\ntelemetry { metrics_only = true }`, 'serves the whole API'],
    [`${TLS}\nrole = "metrics_only"`, 'serves the whole API'],
    [`${TLS}\ntelemetry { disallow_metrics = true }`, '"disallow_metrics"'],
    [`${TLS}\nrequire_request_header = "true"`, '"require_request_header"'],
    [`${TLS}\ntls_min_verison = "tls13"`, 'did you mean tls_min_version?'],
    [`${TLS}\ntls_require_client_cert = true`, '"tls_require_client_cert"'],
    [`${TLS}\nchroot_namespce = "a"`, 'did you mean chroot_namespace?'],
    ['tls_disable = true\ntls_require_and_verify_client_cert = true', 'the listener has no TLS'],
  ])('is found in a listener: %j', (listener, remedy) => {
    expect(() => load('', listener)).toThrow(remedy);
  });
});

it.each([
  ['colour = "red"\nlog_levl = "info"\nlicense_path = "/l"\ndisable_performance_standby = true', TLS],
  ['unsafe_allow_api_audit_creation = true', TLS],
  ['', `${TLS}\nmetrics_only = false\nrole = "default"\nredact_adresses = "false"\ntls_skip_verify = true`],
  ['', `${TLS}\ntls_disable = true\ntls_require_and_verify_client_cert = false`],
])('only notes what asks for no protection: %j %j', (top, listener) => {
  expect(() => load(top, listener)).not.toThrow();
});
