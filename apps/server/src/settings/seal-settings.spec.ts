import { parseServerConfig } from '@coffer/config';
import { sealEntropy, sealSettings } from './seal-settings.ts';

const KEY = '01'.repeat(32);
const rest = '\nstorage "inmem" {}\nlistener "tcp" { tls_disable = true }';
const read = (text: string, env: Record<string, string> = {}, cautions: string[] = []) =>
  sealSettings(parseServerConfig(text + rest, 'f.hcl').seals, env, (caution) => void cautions.push(caution));
const complaint = (text: string, env?: Record<string, string>): string => {
  try {
    read(text, env);
    return 'nothing';
  } catch (error) {
    return (error as Error).message;
  }
};

describe('seal stanzas', () => {
  it('are read with the environment, that of their name first', () => {
    const env = { VAULT_AWSKMS_SEAL_KEY_ID: 'a', VAULT_AWSKMS_SEAL_KEY_ID_eu: 'b' };
    const seals = read(
      'enable_multiseal = true\nseal "awskms" {}\nseal "awskms" {\n name = "eu"\n priority = 2\n}',
      env,
    );
    expect(seals).toMatchObject([
      { type: 'awskms', name: 'awskms', priority: 1, disabled: false },
      { type: 'awskms', name: 'eu', priority: 2 },
    ]);
    expect(read('seal "shamir" {}')).toEqual([]);
  });

  it.each([
    ['awskms', {}, { kms_key_id: 'AWSKMS_WRAPPER_KEY_ID', endpoint: 'AWSKMS_ENDPOINT', region: 'AWS_REGION' }],
    [
      'transit',
      { disable_renewal: 'TRANSIT_WRAPPER_DISABLE_RENEWAL', tls_skip_verify: 'VAULT_SKIP_VERIFY' },
      {
        address: 'VAULT_ADDR',
        token: 'VAULT_TOKEN',
        key_name: 'TRANSIT_WRAPPER_KEY_NAME',
        mount_path: 'TRANSIT_WRAPPER_MOUNT_PATH',
        namespace: 'VAULT_NAMESPACE',
        tls_server_name: 'VAULT_TLS_SERVER_NAME',
      },
    ],
  ])('of "%s" may have what the environment has, too', (type, switches, texts) => {
    const valueOf = (name: string): string => (name in switches ? 'true' : 'https://a.example');
    const both = Object.entries({ ...switches, ...texts });
    const options = both.map(([name]) => ` ${name} = "${valueOf(name)}"`);
    const env = Object.fromEntries(both.map(([name, variable]) => [variable, valueOf(name)]));
    expect(read(`seal "${type}" {\n${options.join('\n')}\n}`, env)).toMatchObject([{ type }]);
  });

  it('may come from the environment alone', () => {
    const env = { VAULT_SEAL_TYPE: 'awskms', VAULT_AWSKMS_SEAL_KEY_ID: 'a' };
    expect(read('', env)).toMatchObject([{ type: 'awskms', name: 'awskms' }]);
    expect(read('seal "awskms" {}', env)).toHaveLength(1);
    const left = `seal "static" {\n  disabled = "true"\n  current_key_id = "1"\n  current_key = "${KEY}"\n}`;
    expect(read(left, env).map(({ disabled }) => disabled)).toEqual([true, false]);
    expect(read('', { VAULT_SEAL_TYPE: 'shamir' })).toEqual([]);
  });

  it.each([
    ['seal "awskms" {}', 'f.hcl:1:1: seal "awskms": kms_key_id: expected'],
    [
      '\nseal "ocikms" {}',
      'f.hcl:2:1: seal "ocikms" is not available: expected one of "awskms", "azurekeyvault", "gcpckms", "pkcs11", "transit", "static"',
    ],
    ['seal "gcpckms" {\n  project = "p"\n  region = "a/b"\n}', 'f.hcl:3:12: seal "gcpckms": region: expected a name'],
    ['seal "azurekeyvault" {\n  vault_name = "v"\n}', 'f.hcl:1:1: seal "azurekeyvault": key_name: expected'],
    [
      'seal "static" {\n  current_key_id = "1"\n  current_key = "x"\n}',
      'f.hcl:3:17: seal "static": current_key: expected',
    ],
    ['seal "awskms" {\n  kms_key_id = { a = 1 }\n}', 'f.hcl:2:16: kms_key_id: expected a string'],
    [
      'seal "transit" {\n address = "http://a"\n token = "t"\n key_name = "k"\n mount_path = "m"\n tls_skip_verify = "maybe"\n}',
      'f.hcl:6:20: seal "transit": tls_skip_verify: expected true or false',
    ],
  ])('refuses %j with its place', (text, expected) => {
    expect(complaint(text)).toContain(expected);
  });

  it('warn of an unknown option, without its value', () => {
    const cautions: string[] = [];
    const text = `seal "static" {\n  current_key_id = "1"\n  current_key = "${KEY}"\n  frobnicate = "hunter2"\n}`;
    expect(read(text, {}, cautions)).toMatchObject([{ type: 'static' }]);
    expect(cautions.join()).toContain('f.hcl:4:16: seal "static": unknown option frobnicate was ignored: expected');
    expect(cautions.join()).not.toContain('hunter2');
  });

  it('shows no key in an error', () => {
    expect(complaint('seal "static" {\n current_key_id = "1"\n current_key = "canary"\n}')).not.toContain('canary');
  });

  it('tell what is allowed and dangerous', () => {
    const cautions: string[] = [];
    read('seal "awskms" {\n kms_key_id = "a"\n endpoint = "http://kms.example"\n}', {}, cautions);
    read('seal "awskms" {\n kms_key_id = "a"\n endpoint = "http://127.0.0.1:5000"\n}', {}, cautions);
    expect(cautions).toEqual(['seal "awskms": the connection to AWS KMS has no TLS: the seal key can be intercepted']);
  });

  it("may be OpenBao's variables alone", () => {
    const token = { BAO_HSM_LIB: 'libhsm.so', BAO_HSM_SLOT: '0', BAO_HSM_PIN: '1', BAO_HSM_KEY_LABEL: 'k' };
    expect(read('', { BAO_SEAL_TYPE: 'pkcs11', ...token })).toMatchObject([{ type: 'pkcs11' }]);
  });

  it('refuses an environment that names another seal', () => {
    expect(complaint('seal "awskms" { kms_key_id = "a" }', { VAULT_SEAL_TYPE: 'transit' })).toBe(
      'environment variable VAULT_SEAL_TYPE: expected "awskms", the seal of the configuration',
    );
  });
});

describe('entropy "seal"', () => {
  const chance = (seal: string, name = ''): unknown => {
    const stanza = `entropy "seal" {\n  mode = "augmentation"\n  seal_name = "${name}"\n}\n${seal}`;
    const config = parseServerConfig(stanza + rest, 'f.hcl');
    return (
      config.entropy &&
      sealEntropy(
        config.entropy,
        sealSettings(config.seals, {}, () => undefined),
      )
    );
  };
  const kms = 'seal "awskms" { kms_key_id = "a" }';

  it('takes random bytes of a seal that has some', () => {
    expect(chance(kms)).toMatchObject({ sealName: undefined });
    expect(chance(kms, 'awskms')).toMatchObject({ sealName: 'awskms' });
  });

  it.each([
    ['', '', 'expected a seal that provides entropy: "awskms", "gcpckms", "pkcs11", "transit"'],
    [`seal "static" {\n current_key_id = "1"\n current_key = "${KEY}"\n}`, '', 'expected a seal that provides entropy'],
    [kms, 'other', 'expected a seal with the name "other" that provides entropy'],
    ['seal "awskms" {\n kms_key_id = "a"\n disabled = true\n}', '', 'expected a seal that provides entropy'],
  ])('refuses %j with the name "%s"', (seal, name, expected) => {
    expect(() => chance(seal, name)).toThrow(`f.hcl:1:1: entropy "seal": ${expected}`);
  });
});
