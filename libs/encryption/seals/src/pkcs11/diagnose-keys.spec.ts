import { globSync } from 'node:fs';
import { parseTrace } from './call-trace.ts';
import { diagnoseManagedKey, diagnoseSeal } from './diagnose-keys.ts';
import type { DiagnosisStep } from './diagnosis.ts';
import type { TokenAccess } from './messages.ts';
import { proxyToken } from './proxy-token.fixture.ts';

const { hsm, library, logins, reportFinalTry } = proxyToken();
hsm.addKey('aes', '01', 'aes');
hsm.tool('--keypairgen', '--key-type=rsa:2048', '--label=always', '--id=02', '--always-auth');

type Steps = readonly DiagnosisStep[];

function seal(changes: Partial<TokenAccess> = {}): Promise<Steps> {
  const access = { library, slot: undefined, tokenLabel: hsm.label, pin: hsm.pin, ...changes };
  const key = { label: 'aes', id: '', mechanism: undefined, hash: 'sha256' } as const;
  return diagnoseSeal({ access, key, inToken: false }, true);
}

function managedKey(changes: Record<string, string> = {}, path = library): Promise<Steps> {
  const token = { library: 'hsm', token_label: hsm.label, pin: hsm.pin };
  const key = { key_label: 'new', mechanism: '0x1041', curve: 'P256', allow_generate_key: 'true' };
  return diagnoseManagedKey({ ...token, ...key, ...changes }, { hsm: { library: path } }, () => undefined);
}

const passed = (steps: Steps): string[] => steps.filter(({ status }) => status === 'ok').map(({ name }) => name);
const failed = (steps: Steps): Steps => steps.filter(({ status }) => status !== 'ok');

describe('the diagnosis of an HSM', () => {
  it('makes the calls of a seal in order', async () => {
    expect(passed(await seal())).toEqual(['Open Session', 'Log In', 'Encrypt', 'Decrypt', 'Generate Random']);
  });

  it.each(['', 'no-session-objects'])('signs with a temporary key, and leaves no object: %s', async (mode) => {
    process.env.PROXY_MODE = mode;
    expect(passed(await managedKey()).slice(3)).toEqual(['Generate Key', 'Sign', expect.stringMatching(/^Delete/)]);
    expect(hsm.tool('--list-objects')).not.toContain('Object; EC');
  });

  it("names the call that fails, with the library's stdout and stderr", async () => {
    process.env.PROXY_MODE = 'strict-template';
    const [step] = failed(await managedKey());
    expect(step?.message).toBe('C_GenerateKeyPair returned CKR_GENERAL_ERROR');
    expect(step?.output).toContain('checking the template');
    expect(step?.output).toContain('unsupported attribute 263');
  });

  it.each([
    ['crash', () => seal(), /^C_EncryptInit did not return.*SIGKILL/],
    ['wrong-signature', () => managedKey(), /C_Sign does not match/],
    ['no key', () => managedKey({ allow_generate_key: 'false' }), /no private key with the label "new"/],
    ['no library', () => seal({ library: '/no/such.so' }), /No such file/],
  ])('fails with %s', async (mode, run, message) => {
    process.env.PROXY_MODE = mode;
    expect(failed(await run())).toMatchObject([{ status: 'fail', message: expect.stringMatching(message) }]);
  });

  it('never uses the last attempt, even if the server may', async () => {
    reportFinalTry();
    expect(failed(await seal({ allowsFinalTry: true }))).toMatchObject([{ name: 'Log In' }]);
    expect(logins()).toBe('');
  });

  it("shows the trace of OpenSC's pkcs11-spy without the PIN", async () => {
    process.env.PKCS11SPY = hsm.library;
    const [spy] = globSync('/usr/lib/*/pkcs11/pkcs11-spy.so');
    const steps = await managedKey({ key_label: 'always', mechanism: '0x000D' }, spy);
    expect(steps.at(-1)).toMatchObject({ name: 'Sign', status: 'ok', output: expect.stringContaining('C_SignInit') });
    expect(JSON.stringify(steps)).not.toMatch(/pPin|canary|63 ?61 ?6e ?61/i);
  });

  it.each(['me:k.1', 'k.1', '6B 2E 31', '6b, 0x2e, 0x31', btoa('me:k.1')])('redacts %s outside a login', (form) => {
    expect(parseTrace(`pin ${form}!`, 'me:k.1').output).toBe('pin [redacted]!');
  });
});
